import type { Subscriber, Subscribers } from '../../api/subscribers.js';
import { api } from '../data/api.js';
import { type Live, useLive } from '../data/use-live.js';
import { count, list, number, sentence } from '../text/words.js';
import { quorate } from '../ui/command.js';
import { Empty } from '../ui/empty.js';
import { Notice } from '../ui/notice.js';
import { State } from '../ui/state.js';
import { SubscriberTable } from '../ui/subscriber-table.js';
import { type DocumentName, fullName } from './names.js';
import { changesDocument } from './versions.js';

export function useSubscribers({ namespace, key }: DocumentName): Live<Subscribers> {
  return useLive(
    () => api('GET /subscribers/documents/{namespace}/{key...}', { namespace, key }),
    [namespace, key],
    (event) => (event.name === 'subscribers' && event.data.documents) || changesDocument(event, { namespace, key }),
    { backsOff: true },
  );
}

/** Whom a write reaches: "14 programs get them at once." Empty while that is not known. */
export function audience(of: Subscribers | undefined, what: string): string {
  if (!of) return '';
  const getting = `${count(of.total, 'program gets', 'programs get')} ${what} at once`;
  if (of.silent.length > 0) return `${getting}; subscribers at ${list(of.silent)} are not counted.`;
  return of.total === 0 ? 'No program follows this document now.' : `${getting}.`;
}

/** How many have the newest version. */
export function Reach({ of: { total, current, silent } }: { of: Subscribers }) {
  if (total === 0) return <span class="faint">{silent.length > 0 ? 'none known' : 'none'}</span>;
  if (current < total) return <State tone="warn">{`${number(current)} of ${number(total)} have it`}</State>;
  if (total === 1 || silent.length > 0) return <State tone="ok">{count(total, 'has it', 'have it')}</State>;
  return <State tone="ok">{total === 2 ? 'both' : `all ${number(total)}`} have it</State>;
}

export function Refusals({ of, version }: { of: Subscribers; version: number }) {
  const refusing = of.subscribers.filter(({ refusal }) => refusal !== undefined);
  const [first] = refusing;
  if (!first) return null;
  const who = refusing.length > 1 ? count(refusing.length, 'program') : first.name;
  return (
    <Notice tone="warn" title={`${who} refused version ${version}`} reason="CONFIG_INVALID">
      {sentence(`${refusing.length > 1 ? 'One' : 'It'} works with ${versionOf(first)}, and says: ${first.refusal}`)}{' '}
      Publish a correction, or roll back.
    </Notice>
  );
}

export function DocumentSubscribers({ name, of }: { name: DocumentName; of: Live<Subscribers> }) {
  return (
    <SubscriberTable
      of={of}
      has={(subscriber) => <State tone={subscriber.current ? 'ok' : 'warn'}>{versionOf(subscriber)}</State>}
      empty={<Empty command={quorate('config', 'watch', fullName(name))}>No program follows this document.</Empty>}
    />
  );
}

function versionOf({ version, current, revision }: Subscriber): string {
  if (version) return `version ${version}`;
  if (current) return 'the newest';
  return revision === 0 || version === 0 ? 'no version' : 'an older version';
}
