packages:
  - packages/*
  - test

# The development tools are dependencies of `test`, and are hoisted so that every package finds them. As dependencies
# of the root, they would add a minute to every install from a git URL.
publicHoistPattern:
  - "@types/node"
  - fast-check
  - knip
  - oxfmt
  - oxlint
  - oxlint-tsgolint
  - vitest
  - wabt

# Versions are exact, so that every upgrade is a reviewed commit.
savePrefix: ""

# No install script runs. That includes our own `prepare` script, which is only for installs from git.
ignoreScripts: true
# msgpackr's optional native decoder is not built, because we import the entry point that loads only JavaScript.
allowBuilds:
  msgpackr-extract: false

strictPeerDependencies: true

# pnpm refuses releases that are less than a day old. These were that new when they were pinned.
minimumReleaseAgeExclude:
  - "@aws-sdk/core@3.982.7"
  - "@aws-sdk/credential-provider-env@3.972.97"
  - "@aws-sdk/credential-provider-http@3.973.7"
  - "@aws-sdk/credential-provider-ini@3.974.8"
  - "@aws-sdk/credential-provider-login@3.973.7"
  - "@aws-sdk/credential-provider-node@3.973.8"
  - "@aws-sdk/credential-provider-process@3.972.97"
  - "@aws-sdk/credential-provider-sso@3.974.7"
  - "@aws-sdk/credential-provider-web-identity@3.973.7"
  - "@aws-sdk/nested-clients@3.998.15"
  - "@aws-sdk/signature-v4-multi-region@3.996.58"
  - "@aws-sdk/token-providers@3.1204.0"
  - "@aws-sdk/types@3.975.5"
  - "@aws-sdk/xml-builder@3.972.49"
  - zod@4.7.4
