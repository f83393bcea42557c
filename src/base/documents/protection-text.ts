/** The words of the protection table, which the CLI and the console share. */

interface Row {
  readonly kind: string;
  readonly name: string;
  readonly documentCount: number;
  readonly policies: readonly string[];
  readonly withoutPolicy: number;
  readonly signals: readonly string[];
  readonly outcomes?: readonly string[] | undefined;
}

export function subjectText({ kind, name }: Row): string {
  if (kind === 'anonymous') return `${name} (no identity)`;
  if (kind === 'job' || kind === 'unnamed jobs') return `${name} (${kind})`;
  return kind === 'consumers' ? `${name} (no service)` : name;
}

export function policyText({ policies, withoutPolicy }: Row): string {
  if (withoutPolicy === 0) return policies.join(', ');
  return policies.length === 0 ? 'none' : `${policies.join(', ')}, none for ${withoutPolicy}`;
}

export function signalText({ documentCount, signals, outcomes }: Row): string {
  if (documentCount === 0) return '';
  if (signals.join() === 'health check') return 'only a health check';
  const requests = outcomes ? `requests (${outcomes.length === 1 ? 'only ' : ''}${outcomes.join(', ')})` : 'requests';
  return signals.map((each) => (each === 'requests' ? requests : each)).join(', ') || 'nothing';
}
