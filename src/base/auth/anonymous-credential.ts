/**
 * The `Authorization` header that an agent sends for a caller without credentials. Without it, the agent's client
 * certificate would identify the caller.
 */
export const anonymousCredential = 'Anonymous';
