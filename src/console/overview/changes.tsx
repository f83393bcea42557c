import type { ComponentChildren } from 'preact';
import { groupTitle, inGroups } from '../../base/change-groups.js';
import { byline } from '../../base/documents/provenance.js';
import type { Change } from '../../wire/http/overview.js';
import { Brief } from '../changes/brief.js';
import { ApiError, api } from '../data/api.js';
import { type Live, useLive } from '../data/use-live.js';
import { documentHref } from '../documents/names.js';
import { href } from '../frame/router.js';
import { eventText } from '../services/states.js';
import { count, list, quoted } from '../text/words.js';
import { Section } from '../ui/layout.js';
import { Loading } from '../ui/loading.js';
import { Name } from '../ui/name.js';
import { ReadFailure } from '../ui/notice.js';
import { Steady } from '../ui/steady.js';
import { Time } from '../ui/time.js';

const maxChanges = 8;
/** One change can have many entries. */
const maxEntries = 50;

interface Row {
  readonly key: string;
  readonly atMs: number;
  readonly content: ComponentChildren;
}

export function useChanges(read = readChanges): Live<Row[]> {
  return useLive(read, [], (event) => event.name === 'changes', { backsOff: true });
}

/** The change log starts with its feature level. Until it has entries, the latest change of each name is shown. */
async function readChanges(): Promise<Row[]> {
  try {
    const { changes } = await api('GET /change-log', { limit: maxEntries, stale: true });
    if (changes.length > 0)
      return inGroups(changes)
        .slice(0, maxChanges)
        .map(([entry]) => ({
          key: String(entry.id),
          atMs: entry.atMs,
          content: <Brief of={entry} note={entry.groupSize > 1 && groupTitle(1, entry.groupSize)} />,
        }));
  } catch (thrown) {
    if (!ApiError.of(thrown).isUnsupported) throw thrown;
  }
  return readLatest();
}

async function readLatest(): Promise<Row[]> {
  return (await api('GET /changes', { stale: true })).changes.slice(0, maxChanges).map(rowOf);
}

/** For a new user's first steps. Unlike the change log, it shows single registrations. */
export function FirstChanges() {
  return <LatestChanges of={useChanges(readLatest)} />;
}

export function LatestChanges({ of }: { of: Live<Row[]> }) {
  const all = (
    <a class="more" href="/changes">
      All changes
    </a>
  );
  return (
    <Section title="Recent changes" beside={all}>
      {!of.data && (of.error ? <ReadFailure what="the changes" of={of} /> : <Loading what="the changes" />)}
      {of.data?.length === 0 && <p class="quiet">No changes to services or documents yet.</p>}
      {of.data && (
        <Steady rows={of.data} keyOf={({ key }) => key}>
          {(rows, classOf) => (
            <ol class="log">
              {rows.map((row) => (
                <li key={row.key} class={classOf(row)}>
                  <Time at={row.atMs} />
                  {row.content}
                </li>
              ))}
            </ol>
          )}
        </Steady>
      )}
    </Section>
  );
}

function rowOf(change: Change): Row {
  const { namespace, revision } = change;
  const row = (atMs: number, name: string, to: string, text: string) => ({
    key: `${revision}${to}`,
    atMs,
    content: (
      <div>
        <a href={to}>
          <Name namespace={namespace} name={name} />
        </a>
        <p>{text}</p>
      </div>
    ),
  });
  if (change.kind === 'document') {
    const published = change.rollbackTo
      ? `rolled it back to version ${change.rollbackTo}`
      : `published version ${change.version}`;
    const text = `${byline(change)} ${change.deleted ? 'deleted it' : published}${quoted(change.comment)}`;
    return row(change.publishedAtMs, change.key, documentHref(change), text);
  }
  const who = change.count > change.ids.length ? count(change.count, 'instance') : list(change.ids);
  const to = href(['services', namespace, change.service]);
  return row(change.atMs, change.service, to, eventText(change, who, change.count));
}
