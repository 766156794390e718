# A dedicated CA for the cluster, because any certificate that it signs can identify a node.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: { name: ferrite-self-signed }
spec: { selfSigned: {} }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: { name: ferrite-authority }
spec:
  isCA: true
  commonName: ferrite-authority
  secretName: ferrite-authority
  duration: 87600h
  privateKey: { algorithm: ECDSA, size: 256 }
  issuerRef: { name: ferrite-self-signed, kind: Issuer }
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: { name: ferrite }
spec: { ca: { secretName: ferrite-authority } }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: { name: ferrite }
spec:
  secretName: ferrite-tls
  duration: 2160h
  renewBefore: 720h
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  usages: [digital signature, server auth, client auth]
  issuerRef: { name: ferrite, kind: Issuer }
  dnsNames:
    # The names by which nodes authenticate each other. List as many as the cluster may grow to.
    - ferrite-0
    - ferrite-1
    - ferrite-2
    - ferrite-3
    - ferrite-4
    # The names that clients connect to.
    - ferrite
    - ferrite.ferrite
    - ferrite.ferrite.svc
    - ferrite.ferrite.svc.cluster.local
    - "*.ferrite-nodes.ferrite.svc.cluster.local"
