import type { ComponentChildren } from 'preact';
import { changeKinds } from '../../base/change-kinds.js';
import { byline } from '../../base/documents/provenance.js';
import type { ChangeEntry } from '../../wire/http/change-log.js';
import type { Change } from '../../wire/http/overview.js';
import { ChangeList } from '../changes/entry.js';
import { api } from '../data/api.js';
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
const maxPerGroup = 5;

interface Row {
  readonly key: string;
  readonly atMs: number;
  readonly content: ComponentChildren;
}

interface Recent {
  readonly entries: readonly ChangeEntry[];
  /** The latest change of each name. It stands in for the timeline while that is empty. */
  readonly latest: readonly Row[];
}

export function useChanges(read = readChanges): Live<Recent> {
  return useLive(read, [], (event) => event.name === 'changes', { backsOff: true });
}

export function hasChanges({ data }: Live<Recent>): boolean {
  return Boolean(data?.entries.length || data?.latest.length);
}

async function readChanges(): Promise<Recent> {
  const entries = await readEntries();
  return entries.length > 0 ? { entries, latest: [] } : readLatest();
}

/** Leaves out the outages if they would crowd out the change that preceded them. */
async function readEntries(): Promise<ChangeEntry[]> {
  const read = async (kind?: string) =>
    (await api('GET /change-log', { kind, limit: maxEntries, maxPerGroup, stale: true })).changes;
  const all = await read();
  const isCrowded = all.filter(({ kind }) => kind === 'outage').length > maxEntries / 2;
  return isCrowded ? read(changeKinds.filter((kind) => kind !== 'outage').join()) : all;
}

async function readLatest(): Promise<Recent> {
  const { changes } = await api('GET /changes', { stale: true });
  return { entries: [], latest: changes.slice(0, maxChanges).map(rowOf) };
}

/** For a new user's first steps. Unlike the change log, it shows single registrations. */
export function FirstChanges() {
  return <LatestChanges of={useChanges(readLatest)} />;
}

/** @param props.omits Selects the entries that the page shows elsewhere. */
export function LatestChanges({ of, omits }: { of: Live<Recent>; omits?: (entry: ChangeEntry) => boolean }) {
  const { entries = [], latest = [] } = of.data ?? {};
  const listed = entries.filter((entry) => !omits?.(entry));
  const title = listed.length < entries.length ? 'Other recent changes' : 'Recent changes';
  const all = (
    <a class="more" href="/changes">
      All changes
    </a>
  );
  return (
    <Section title={title} beside={all}>
      {!of.data && (of.error ? <ReadFailure what="the changes" of={of} /> : <Loading what="the changes" />)}
      {of.data && !hasChanges(of) && <p class="quiet">No changes to services or documents yet.</p>}
      {entries.length > 0 && listed.length === 0 && (
        <p class="quiet">The latest changes all belong to the incidents above.</p>
      )}
      {listed.length > 0 && (
        <Steady rows={listed} keyOf={({ id }) => String(id)}>
          {(shown, classOf) => (
            <div class="card flush">
              <ChangeList of={shown} label={title} max={maxChanges} classOf={classOf} />
            </div>
          )}
        </Steady>
      )}
      {latest.length > 0 && (
        <Steady rows={latest} keyOf={({ key }) => key}>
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
