# Generated from deploy/helm/quorate by "npm run verify -- manifests chart --update". You may edit your own copy.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: quorate
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: quorate
