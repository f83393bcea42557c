/** Limits on authentication and authorization. */
import { KiB } from './units.js';

export const authLimits = {
  users: 10_000,
  roles: 10_000,
  rolesPerUser: 100,
  tokens: 10_000,
  tokensPerUser: 1_000,
  /** Maximum length of one grant in text form, and of all grants of a role or of a token. */
  grantLength: 4_096,
  roleGrantBytes: 65_536,
  tokenGrantBytes: 4_096,
  passwordLength: 1_024,
  /** Default and maximum lifetime of a token. */
  tokenMs: 90 * 86_400_000,
  maxTokenMs: 3_650 * 86_400_000,
  /** The expiry of a token that is in use is announced this long before. So is that of a client certificate. */
  tokenWarningMs: 14 * 86_400_000,
  /** The expiry of a member's certificate or CA is announced this long before. */
  certificateWarningMs: 30 * 86_400_000,
  /** How long a join file admits its member, or lets the first member bootstrap the cluster. */
  joinFileMs: 86_400_000,
  /** Maximum expired tokens that are kept because they were in use, and for how long after their expiry. */
  expiredTokens: 1_000,
  expiredTokenMs: 90 * 86_400_000,
  /** Maximum revoked tokens whose names are kept for the audit log, and for how long. */
  revokedTokens: 1_000,
  revokedTokenMs: 90 * 86_400_000,
  /** Maximum denied tokens, and maximum client certificates without a connection, that a member remembers. */
  rememberedCredentials: 1_000,
  /** Maximum denied tokens, and maximum expiring client certificates, that a member reports. */
  reportedCredentials: 100,
  /** Maximum OpenID Connect issuers, and maximum keys, group mappings and length of the CA certificates of each. */
  issuers: 32,
  issuerKeys: 64,
  groupMappings: 200,
  issuerCaLength: 32 * KiB,
  /** Limits on one request to an issuer. */
  issuerTimeoutMs: 5_000,
  issuerResponseBytes: 256 * KiB,
  /** How often a member fetches an issuer's keys, and how often at most, on average, for JWTs with an unknown key. */
  issuerRefreshMs: 300_000,
  issuerRefetchMs: 10_000,
  /** How long a JWT with an unknown key waits for the issuer. */
  issuerKeyWaitMs: 2_000,
  /** Default for the longest lifetime of a workload's JWT. */
  jwtLifetimeMs: 86_400_000,
  /** Added to a maximum lifetime of a day or more. Azure's managed identity tokens last a day, and are backdated. */
  jwtBackdatingMs: 300_000,
  jwtLength: 8 * KiB,
  jwtClockSkewMs: 60_000,
  /** Maximum verified JWTs that a member remembers. */
  cachedJwts: 10_000,
  /** Maximum JWTs that wait to be verified, in total and from one address. */
  waitingJwts: 2_000,
  waitingJwtsPerAddress: 500,
  /** Maximum conditions of a workload rule, and maximum rules that a test of a JWT reports on. */
  ruleConditions: 16,
  testedRules: 100,
  /** Maximum tokens that were derived from JWTs, in total and for one rule, and how long one lasts unless extended. */
  derivedTokens: 20_000,
  derivedTokensPerRule: 5_000,
  derivedTokenMs: 3_600_000,
  /** How long a person has to finish a single sign-on, and how long its session lasts by default. */
  ssoFlowMs: 600_000,
  ssoSessionMs: 28_800_000,
  /** Maximum length of a single sign-on's encrypted state, and of the issuer's callback. */
  ssoFieldLength: 16 * KiB,
  /** Maximum single sign-on requests that wait for one issuer, in total and from one address. */
  ssoRequests: 100,
  ssoRequestsPerAddress: 25,
  /** Lifetime of a login session. */
  sessionMs: 86_400_000,
  /** Maximum sessions that were ended by a logout and have not expired yet. */
  endedSessions: 10_000,
  /** How long a logout waits to be committed before the member responds. This covers a leader election. */
  logoutWaitMs: 3_000,
  /** Maximum logins queued for password hashing. */
  waitingLogins: 1_000,
  /** Maximum new passwords queued for hashing. They have a separate queue from logins. */
  waitingPasswords: 100,
  /** How long a member tries to catch up with the leader before it denies a request based on its local permissions. */
  permissionsCatchUpMs: 1_000,
  /** Maximum items in the list of what remains after a revocation. The others are counted. */
  remainingItems: 1_000,
  /** Maximum documents that `who-can` names for a user who reads a layer through them. */
  inheritingDocuments: 20,
  /** Maximum combinations of client address and request type that a member tracks for anonymous requests. */
  anonymousCallers: 1_000,
} as const;
