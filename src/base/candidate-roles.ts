/** Orders the changes around an incident for people. The APIs list them by time. */

/** In the order of how likely each is to be the cause. */
const candidateRoles = ['earlier', 'later', 'symptom', 'response'] as const;

export type CandidateRole = (typeof candidateRoles)[number];

interface Action {
  readonly kind: string;
  readonly action: string;
  readonly isUndo: boolean;
}

/** @param isLater whether the change was made after the incident had started */
export function roleOf({ kind, action, isUndo }: Action, isLater: boolean): CandidateRole {
  if (action === 'self_drained') return 'symptom';
  if (!isLater) return 'earlier';
  return isUndo || kind === 'drain' ? 'response' : 'later';
}

/** Separates the responses from the possible causes, and puts the likeliest cause first. */
export function byRole<Candidate extends { readonly role?: string | undefined }>(candidates: readonly Candidate[]) {
  const rank = ({ role }: Candidate) => candidateRoles.indexOf(role as CandidateRole);
  return {
    causes: candidates.filter(({ role }) => role !== 'response').sort((a, b) => rank(a) - rank(b)),
    responses: candidates.filter(({ role }) => role === 'response'),
  };
}
