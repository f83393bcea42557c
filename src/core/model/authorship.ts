/** The credentials behind a stored record, so that revoking one of them can list the record. */

/** Stored as JSON. It has names instead of principals, because it must stay readable after the credential is gone. */
export interface Credential {
  readonly user: string;
  /** The token or workload rule. Empty for a password, a certificate or single sign-on. */
  readonly token: string;
}

/**
 * The caller's credential, then the one that created that token, and so on. A leaked token therefore cannot hide behind
 * tokens that it creates and revokes. Empty for an anonymous caller.
 */
export type Authorship = readonly Credential[];

/** Stored records depend on it, so a change needs a feature level. */
const maxCredentials = 8;

/** If there are too many credentials, keeps the newest ones and the oldest. */
export function joinAuthorship(newer: Authorship, older: Authorship = []): Authorship {
  const distinct = [...new Map([...newer, ...older].map((each) => [credentialKey(each), each])).values()];
  return distinct.length > maxCredentials
    ? [...distinct.slice(0, maxCredentials - 1), ...distinct.slice(-1)]
    : distinct;
}

export function credentialKey({ user, token }: Credential): string {
  return JSON.stringify([user, token]);
}
