apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
# It is also part of the host names in cluster.yml and in the certificates.
namespace: quorate
resources:
  - services.yaml
  - statefulset.yaml
  - disruption-budget.yaml
# The name gets a hash of the content, so a change of the settings restarts the pods one by one.
configMapGenerator:
  - name: quorate-settings
    files: [cluster.yml]
images:
  - name: quorate
    # Where you have pushed the image of deploy/Containerfile.
    newName: localhost/quorate
    newTag: latest
