#!/bin/sh
# Usage: rollout.sh [NAMESPACE [TIMEOUT-SECONDS]]
# Replaces the outdated pods of the StatefulSet "quorate" one at a time, and waits until all pods are available.
# It evicts pods instead of deleting them, so the API server enforces the disruption budget. It is safe to interrupt and
# to run again. The timeout applies to each pod, and by default exceeds the startup probe's 15 minutes.
set -eu

fail() {
  echo "error: $1" >&2
  exit 1
}

namespace=${1:-quorate}
timeout=${2:-1200}
usage='usage: rollout.sh [NAMESPACE [TIMEOUT-SECONDS]]'
[ $# -le 2 ] || fail "$usage"
case $namespace in -* | *[!a-z0-9-]*) fail "$usage" ;; esac
case $timeout in 0* | *[!0-9]*) fail "$usage" ;; esac

get() {
  kubectl --namespace "$namespace" get "$@"
}

# Sets $target to the next pod to evict, if any, and $waiting to the reason why the rollout is not complete, if any.
inspect() {
  target='' waiting='' outdated='' unready=''
  state=$(get statefulset quorate --output \
    'jsonpath={.metadata.generation},{.status.observedGeneration},{.spec.replicas},{.status.availableReplicas},{.status.updateRevision}')
  IFS=, read -r generation observed replicas available latest << EOF
$state
EOF
  if [ "$generation" != "$observed" ]; then
    waiting='the StatefulSet controller has not seen the change'
    return
  fi

  pods=$(get pods --selector app.kubernetes.io/name=quorate,statefulset.kubernetes.io/pod-name --output \
    'jsonpath={range .items[*]}{.metadata.name},{.metadata.uid},{.metadata.labels.controller-revision-hash},{.status.conditions[?(@.type=="Ready")].status},{.metadata.deletionTimestamp}{"\n"}{end}')
  count=0
  while IFS=, read -r name uid revision ready deleted; do
    [ -n "$name" ] || continue
    count=$((count + 1))
    [ "$ready" = True ] && [ -z "$deleted" ] || unready="$unready $name"
    [ "$revision" != "$latest" ] && [ -z "$deleted" ] || continue
    # An unready pod goes first, because the change may be its fix.
    if [ "$ready" = True ]; then outdated="$name $uid"; else target="$name $uid"; fi
  done << EOF
$pods
EOF

  if [ -n "$unready" ]; then
    waiting="not ready:$unready"
  elif [ "$count" != "$replicas" ] || [ "$available" != "$replicas" ]; then
    waiting="${available:-0} of $replicas pods are available"
  elif [ -n "$outdated" ]; then
    target=$outdated waiting="${outdated% *} is outdated"
  fi
}

# Takes a pod's name and UID. The UID keeps a late request from evicting the pod's replacement.
evict() {
  kubectl create --raw "/api/v1/namespaces/$namespace/pods/$1/eviction" --filename - 2>&1 << EOF
{ "apiVersion": "policy/v1", "kind": "Eviction", "metadata": { "name": "$1" },
  "deleteOptions": { "preconditions": { "uid": "$2" } } }
EOF
}

get poddisruptionbudget quorate > /dev/null ||
  fail "cannot read the PodDisruptionBudget \"quorate\" in namespace $namespace; check the namespace and apply the manifests"

deadline=$(($(date +%s) + timeout))
reported=''
while :; do
  inspect
  [ -n "$waiting" ] || break
  if [ -n "$target" ]; then
    pod=${target% *}
    if response=$(evict "$pod" "${target#* }"); then
      echo "evicted $pod"
      deadline=$(($(date +%s) + timeout))
      continue
    fi
    case $response in
      *'(TooManyRequests)'*) waiting="the disruption budget does not allow evicting $pod ($waiting)" ;;
      *'(Conflict)'* | *'(NotFound)'*) ;;
      *) fail "cannot evict $pod: $response" ;;
    esac
  fi
  [ "$waiting" = "$reported" ] || echo "waiting: $waiting"
  reported=$waiting
  [ "$(date +%s)" -lt "$deadline" ] ||
    fail "no progress for $timeout s: $waiting. Find the cause with \"kubectl -n $namespace describe pods\", then run this again"
  sleep 2
done
echo "all $replicas pods are up to date and available"
