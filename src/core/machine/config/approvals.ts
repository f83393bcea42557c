/** Whose approvals count: those of people, not of accounts. */
import type { Proposal, Signature } from '../../model/proposal.js';
import type { AuthTable } from '../auth/table.js';
import type { Parts } from '../parts.js';

interface State {
  readonly auth: AuthTable;
  readonly rules: Pick<Parts['rules'], 'settingsOf'>;
}

/** Of the caller, or of the user whose token calls; undefined: it has no name. */
export function signatureOf({ auth, principal }: Parts): Signature | undefined {
  const user = auth.enabled ? auth.holderOf(principal)?.user : undefined;
  return user && { id: user.id, user: user.name, person: user.person ?? user.name };
}

/** By what was said of them when they signed, or is said now. */
export function isAmong(auth: AuthTable, signature: Signature, others: readonly Signature[]): boolean {
  const namesOf = ({ user, person }: Signature) => [user, person, auth.users.get(user)?.person ?? user];
  const names = namesOf(signature);
  return others.some((other) => namesOf(other).some((name) => names.includes(name)));
}

export function approversOf({ auth }: State, { authors, approvers }: Proposal): Signature[] {
  return approvers.filter((each, i) => !isAmong(auth, each, [...authors, ...approvers.slice(0, i)]));
}

/** A namespace that asks for more by now gets them. One that asks for fewer sets nothing off that waits. */
export function approvalsNeeded({ rules }: State, { namespace, terms }: Pick<Proposal, 'namespace' | 'terms'>): number {
  return terms.override ? 0 : Math.max(terms.approvals, rules.settingsOf(namespace).approvals);
}

export function isReady(state: State, proposal: Proposal): boolean {
  return proposal.isDue && approversOf(state, proposal).length >= approvalsNeeded(state, proposal);
}
