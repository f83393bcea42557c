/** The TTL of the lease behind a Consul session that has none. Every lease needs a TTL, so it gets 100 years. */
export const UNLIMITED_TTL_MS = 100 * 365 * 86_400_000;
