/** Reads each entry's summary as a person would, and compares it with what happened. An unknown wording is a violation. */
import type { Change } from '../../../../src/client/index.js';
import { changedSubjects, isAbout, type State } from './state.js';
import type { Commit } from './world.js';

interface Facts {
  readonly before: State;
  readonly after: State;
  /** The subjects that the entry is about, and that have changed. */
  readonly changed: readonly string[];
  /** The content of each version that has been published so far, as `name@version`. */
  readonly versions: ReadonlyMap<string, string | undefined>;
}

type Claim = readonly [RegExp, (facts: Facts, ...words: string[]) => unknown];

const statusOf = (state: State, name = ''): string => JSON.parse(state.get(`status ${name}`) ?? '["UP"]')[0];
const overrideOf = (state: State, name = ''): string | null => JSON.parse(state.get(`status ${name}`) ?? '[]')[1];
const became = ({ before, after }: Facts, name = '', status = '') =>
  statusOf(after, name) === status && (statusOf(before, name) !== status || overrideOf(before, name) !== status);
const appeared = ({ before, after }: Facts, subject: string) => !before.has(subject) && after.has(subject);
const vanished = ({ before, after }: Facts, subject: string) => before.has(subject) && !after.has(subject);
/** The list names what has changed, and nothing else. */
const lists = ({ changed }: Facts, fields = '') =>
  changed.length === fields.split(', ').length && changed.every((each) => fields.includes(each.split(' ')[2] ?? ''));

const claims: readonly Claim[] = [
  [/^Published (\S+) version \d+/, ({ after }, name) => after.has(`document ${name}`)],
  [/^Deleted the schema (\S+)$/, (facts, name) => vanished(facts, `schema ${name}`)],
  [/^Deleted (\S+)/, (facts, name) => vanished(facts, `document ${name}`)],
  [
    /^Rolled back (\S+) to version (\d+)/,
    ({ after, versions }, name, version) => {
      const [now, then] = [after.get(`document ${name}`), `${name}@${version}`];
      return now !== undefined && (!versions.has(then) || versions.get(then) === now);
    },
  ],
  [/^Started release (\d+)/, (facts, id) => appeared(facts, `release default/${id}`)],
  [/^(?:Promoted|Aborted) release (\d+)/, (facts, id) => vanished(facts, `release default/${id}`)],
  [/^(?:Advanced|Paused|Resumed) release (\d+)/, ({ after, changed }) => changed.some((each) => after.has(each))],
  [/^Changed the (?:settings of|rules of namespace) \S+: (.+)$/, lists],
  [/^Set the schema (\S+)$/, ({ after, changed }, name) => after.has(`schema ${name}`) && changed.length > 0],
  [/^Froze namespace (\S+)/, ({ after }, name) => after.has(`freeze ${name}`)],
  [/^Ended the freeze of namespace (\S+)$/, (facts, name) => vanished(facts, `freeze ${name}`)],
  [/^Drained (\S+)$/, (facts, name) => became(facts, name, 'DRAINING')],
  [/^Set (\S+) to ([A-Z_]+)$/, became],
  [
    /^(?:Ended the drain|Cleared the status override|Cleared the [A-Z_]+ status) of (\S+)$/,
    (facts, name) => vanished(facts, `status ${name}`),
  ],
  [
    /^(?:Set|Cleared) the status override of ([^\s,]+)(?: to (\w+))?, and returned it to (\w+)$/,
    ({ after }, name, override, status) =>
      statusOf(after, name) === status && overrideOf(after, name) === (override ?? null),
  ],
  [/^Changed the reason why (\S+) is (\w+)$/, ({ after }, name, status) => statusOf(after, name) === status],
  [/^Set the weight of (\S+) to (\d+)$/, ({ after }, name, weight) => after.get(`weight ${name}`) === weight],
  [/^Reset the weight of (\S+)$/, (facts, name) => vanished(facts, `weight ${name}`)],
  [/^Deregistered (\S+)$/, (facts, name) => vanished(facts, `instance ${name}`)],
  [/^Started the maintenance/, ({ after, changed }) => changed.every((each) => after.has(each))],
  [/^(?:Removed|Purged|Ended the maintenance)/, ({ after, changed }) => !changed.some((each) => after.has(each))],
  [/^Added/, ({ before, changed }) => !changed.some((each) => before.has(each))],
  [/^(?:Changed|Granted|Revoked|Redacted)/, ({ changed }) => changed.length > 0],
  // The model's state has no versions, health or regions.
  [/^Deployed|^Evacuated|^Ended the evacuation|has no usable instance|recovered after/, () => true],
];

const undoPrefix = /^Undo of entr(?:y|ies) [^:]+: (.)/;

/** @param described the entries as the API returns them, by ID */
export function* falseTextsIn(commits: readonly Commit[], described: ReadonlyMap<number, Change>): Generator<string> {
  const versions = new Map<string, string | undefined>();
  for (const { intent, before, after, entries } of commits)
    for (const entry of entries) {
      const { summary = '', isUndo } = described.get(entry.id) ?? {};
      const changed = changedSubjects(before, after).filter((subject) => isAbout(entry, subject));
      const text = summary.replace(undoPrefix, (_, initial: string) => initial.toUpperCase());
      const [pattern, holds] = claims.find(([each]) => each.test(text)) ?? [];
      const what = `"${summary}" after "${intent.name}"`;
      if (!holds?.({ before, after, changed, versions }, ...(pattern?.exec(text)?.slice(1) ?? [])))
        yield `false text: ${what}, with ${changed.map((each) => `${each} from ${before.get(each)} to ${after.get(each)}`)}`;
      const saysUndo = /undo|rolled back|rollback|aborted/i.test(summary);
      const wasUndo = (intent.isUndo && entry.kind !== 'outage') || entry.action === 'aborted';
      if (saysUndo !== wasUndo) yield `${wasUndo ? 'hidden' : 'false'} undo: ${what}`;
      else if (isUndo !== wasUndo) yield `isUndo is ${isUndo}: ${what}`;
      if (entry.kind !== 'document' || entry.layers) continue;
      const name = `${entry.namespace}/${entry.key}`;
      versions.set(`${name}@${entry.version}`, after.get(`document ${name}`));
    }
}
