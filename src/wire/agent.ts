/** The protocol between `quorate agent` and members, on top of Consul's HTTP API. See docs/internals/agent.md. */

export const agentHeaders = {
  /** On a forwarded request: the node name of the agent's host. */
  node: 'x-quorate-node',
  /** The secret that the agent chose when it joined. It proves the node name and carries no permissions. */
  key: 'x-quorate-node-key',
  /** On an error response: a reason that the agent can act on. */
  reason: 'x-quorate-reason',
  /** On a DNS response from a stale member: the age of its state in milliseconds. */
  staleMs: 'quorate-stale-ms',
  /** On a DNS response: the setting `dns.maxStale`, which also limits the agent's cache. */
  maxStaleMs: 'quorate-max-stale-ms',
} as const;

/** The reason with which a member rejects a key that does not hold the node's lease. Nothing was changed. */
export const unknownAgentReason = 'UNKNOWN_AGENT';

/** A parameter of `agent/service/register`: a service that is already in the catalog keeps its tags. */
export const keepTagsParameter = 'keep-tags';

/** A parameter of `health/service` and `catalog/service`: also lists the instances that the split gives no traffic. */
export const ignoreSplitParameter = 'ignore-split';

/** Paths after /v1/. */
export const agentPaths = {
  join: 'internal/agent/join/',
  heartbeat: 'internal/agent/heartbeat/',
  leave: 'internal/agent/leave/',
  dns: 'internal/agent/dns',
} as const;
