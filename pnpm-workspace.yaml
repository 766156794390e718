packages:
  - packages/*
  - test

# The development tools are dependencies of `test` and found from everywhere. At the root they would be installed by
# everybody who takes the package from a git address, and it takes a minute.
publicHoistPattern:
  - "@types/node"
  - fast-check
  - knip
  - oxfmt
  - oxlint
  - oxlint-tsgolint
  - rolldown
  - vitest
  - wabt

# Exact versions only: an upgrade is a commit that somebody reads.
savePrefix: ""

# No dependency may run code at install time. A name goes here with its reason or not at all.
onlyBuiltDependencies: []
# msgpackr's optional native decoder. We import msgpackr by the door that loads JavaScript only, so it is never run.
ignoredBuiltDependencies:
  - msgpackr-extract

strictPeerDependencies: true
