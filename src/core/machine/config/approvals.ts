/** Approval counting. Approvals are counted per person, not per user account. */

import { type Proposal, permissionsFor, type Signature } from '../../model/proposal.js';
import { personOf } from '../../model/users.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';
import type { AuthView } from '../views.js';

interface State {
  readonly auth: AuthView;
  readonly level: number;
  readonly rules: Pick<Parts['rules'], 'settingsOf'>;
}

/** Returns the identity of the calling user or of the calling token's user, or undefined if the caller is anonymous. */
export function signatureOf({ auth, principal }: Parts): Signature | undefined {
  const user = auth.enabled ? auth.holderOf(principal)?.user : undefined;
  return user && { id: user.id, user: user.name, person: personOf(user) };
}

/**
 * Returns true if the person behind `signature` is also among `others`. A user counts as the person it belonged to when
 * it proposed or approved, and as the person it belongs to now.
 */
export function isSignerAmong({ auth, level }: State, signature: Signature, others: readonly Signature[]): boolean {
  const isNamesake = level >= replaySince.namesakes ? hasShortName : hadShortName;
  const namesOf = ({ user, person }: Signature) => {
    const current = auth.users.get(user);
    return [user, person, current ? personOf(current) : user];
  };
  const names = namesOf(signature);
  return others.some(
    (other) =>
      namesOf(other).some((name) => names.includes(name)) ||
      isNamesake(auth, signature, namesOf(other)) ||
      isNamesake(auth, other, names),
  );
}

/** A short name from single sign-on has no capitals and no domain, so `corp/ann` also matches `Ann@example.com`. */
function hasShortName(auth: AuthView, { id, user, person }: Signature, names: readonly string[]): boolean {
  const current = auth.holderOf(id)?.user;
  // Only the signature remains of a deleted user. Unless it was linked, its person is the short name in `corp/ann-2`.
  const wasUnlinked = [user, user.replace(/-\d+$/, '')].some((name) => name.endsWith(`/${person}`));
  const shortName = current ? current.person === undefined && current.sso?.shortName : wasUnlinked && person;
  return !!shortName && names.some((name) => comparable(name) === comparable(shortName));
}

/** Latin, Greek and Cyrillic characters, which have the same case and normal form in every member's Unicode version. */
const stableCharacters = /(?:[ -\u024f\u0386-\u03ce\u0400-\u04ff\u1e00-\u1eff\uff01-\uff5e]|[\u0300-\u036f])+/g;
const punctuation = /[^a-z\d\u00c0-\u1fff\u2070-\u2fff\u3004-\u30fa\u30fc-\uffff]/g;

/** Removes what a short name does not preserve: the domain, capitals, punctuation, and all after 64 characters. */
function comparable(name: string): string {
  const folded = name.replace(/@.*/s, '').replace(stableCharacters, (run) => run.normalize('NFKC').toLowerCase());
  return [...folded].slice(0, 64).join('').replace(punctuation, '');
}

/** The comparison below feature level 18. */
function hadShortName(auth: AuthView, { user }: Signature, names: readonly string[]): boolean {
  const { sso, person } = auth.users.get(user) ?? {};
  if (!sso || person !== undefined) return false;
  // Only ASCII is folded, because members may run with different versions of Unicode.
  const fold = (name: string) => name.replace(/@.*/s, '').replace(/[A-Z]/g, (letter) => letter.toLowerCase());
  return names.some((name) => fold(name) === sso.shortName);
}

export function approversOf(state: State, { authors, approvers }: Proposal): Signature[] {
  return approvers.filter((each, i) => !isSignerAmong(state, each, [...authors, ...approvers.slice(0, i)]));
}

/**
 * Returns the proposal without the approvals of users who have been deleted or may no longer approve it. A scheduled
 * proposal that has all its approvals keeps them, because people leave.
 */
export function withoutLapsedApprovals(state: State, proposal: Proposal): Proposal {
  const { auth, level } = state;
  if (level < replaySince.lapsedApprovals || !auth.enabled) return proposal;
  if (!proposal.isDue && approversOf(state, proposal).length >= approvalsNeeded(state, proposal)) return proposal;
  const needs = permissionsFor('approve', proposal);
  const mayApprove = ({ id }: Signature): boolean => {
    // IDs are never reused, so the next user of the name has another. Users do not expire, so the time is irrelevant.
    const permissions = auth.permissionsOf(id, 0);
    return needs.every((each) => permissions?.allows(each));
  };
  return { ...proposal, approvers: proposal.approvers.filter(mayApprove) };
}

/**
 * Returns the number of approvals that a proposal needs. Raising the namespace's requirement affects pending proposals.
 * Lowering it does not, so that it never causes one to be published.
 */
export function approvalsNeeded({ rules }: State, { namespace, terms }: Pick<Proposal, 'namespace' | 'terms'>): number {
  return terms.override ? 0 : Math.max(terms.approvals, rules.settingsOf(namespace).approvals);
}

export function isReady(state: State, proposal: Proposal): boolean {
  return proposal.isDue && approversOf(state, proposal).length >= approvalsNeeded(state, proposal);
}
