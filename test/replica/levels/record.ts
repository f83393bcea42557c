/**
 * Records a log and the state that this version computes from it. Run it once, at the commit of each release that adds
 * a feature level. The tests beside this file replay the recordings with every later version.
 *
 *   npx tsx test/replica/levels/record.ts LEVEL                  a log of random commands
 *   npx tsx test/replica/levels/record.ts LEVEL --script         the level's log in scripts.ts
 *   npx tsx test/replica/levels/record.ts LEVEL --commands       the log of command-script.ts
 *   npx tsx test/replica/levels/record.ts LEVEL DATA_DIRECTORY   a stopped member's log after test/compat/scenario
 */
import { writeFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import { present } from '../../../src/base/assert.js';
import { clusterTime, index, type MemberId, term } from '../../../src/base/ids.js';
import { seededRandom } from '../../../src/base/random.js';
import { replaySince } from '../../../src/core/machine/replay-levels.js';
import type { StateMachine } from '../../../src/core/machine/state-machine.js';
import type { Entry } from '../../../src/core/raft/types.js';
import { encodeBatch } from '../../../src/replica/codec/batch-codec.js';
import { encodeCommand } from '../../../src/replica/codec/command-codec.js';
import { LevelStore } from '../../../src/storage/leveldb.js';
import { Level } from '../../../src/wire/proto/gen/internal.js';
import { membershipCodec } from '../../../src/wire/proto/membership.js';
import { RandomCommands } from '../../core/machine/random-commands.js';
import { fail, replay } from './replay.js';
import { commandsLog, scriptedLog } from './scripts.js';

const level = Number(process.argv[2]);
const source = process.argv[3];
const entries = 800;
const first: readonly Entry['kind'][] = ['noop', 'membership'];
const members = [1, 2, 3] as MemberId[];

const log: Entry[] = [];
let machine: StateMachine | undefined;

function* made(): Generator<Entry> {
  const commands = new RandomCommands(seededRandom(level));
  const sequences = new Map<MemberId, number>();
  const run = (member: MemberId) => {
    const revision = present(machine, 'the log is being applied').revision;
    const sequence = sequences.get(member) ?? 0;
    const fresh = Array.from({ length: 1 + commands.below(3) }, () =>
      encodeCommand(commands.any(revision), commands.chance(0.3) ? `r${commands.below(200)}` : ''),
    );
    sequences.set(member, sequence + fresh.length);
    return { member, incarnation: 1, firstSequence: sequence + 1, commands: fresh };
  };
  const dataOf = (kind: Entry['kind'], clock: number): Uint8Array => {
    if (kind === 'noop') return Buffer.alloc(0);
    if (kind === 'level') return Level.encode({ level });
    if (kind === 'membership') return membershipCodec.encode({ voters: members, outgoing: [], learners: [] });
    const runs = Array.from({ length: commands.below(3) }, () => run(commands.pick(members)));
    return encodeBatch(clusterTime(clock), 1_700_000_000_000 + clock, runs);
  };
  let clock = 0;
  for (let at = 1; at <= entries; at++) {
    // The occasional large jump exercises the ten-minute retention of request IDs and bulk streams.
    clock += commands.below(commands.chance(0.01) ? 400_000 : 1_500);
    const kind = at === 3 && level >= replaySince.level ? 'level' : (first[at - 1] ?? 'commands');
    const entry: Entry = { index: index(at), term: term(1), kind, data: dataOf(kind, clock) };
    log.push(entry);
    yield entry;
  }
}

async function* stored(directory: string): AsyncGenerator<Entry> {
  const store = new LevelStore(directory, { onFatal: fail });
  const { lastIndex } = await store.open(async (found) => present(found, 'a member has run in the directory'));
  // Recordings do not store terms.
  for (const entry of await store.readEntries(index(1), lastIndex, Number.MAX_SAFE_INTEGER))
    log.push({ ...entry, term: term(1) });
  await store.close();
  yield* log;
}

function* scripted(entries: readonly Entry[]): Generator<Entry> {
  log.push(...entries);
  yield* log;
}

function chosen(): [suffix: string, recording: AsyncIterable<Entry> | Iterable<Entry>] {
  if (source === undefined) return ['', made()];
  if (source === '--script') return ['-script', scripted(scriptedLog(level))];
  if (source === '--commands') return ['-commands', scripted(commandsLog(level))];
  return ['-scenario', stored(source)];
}

const [suffix, recording] = chosen();
const replayed = await replay(recording, (applying) => {
  machine = applying;
});
const recorded = { log: log.map(({ kind, data }) => [kind, Buffer.from(data).toString('base64')]), replayed };
const file = new URL(`level-${level}${suffix}.json.gz`, import.meta.url);
writeFileSync(file, gzipSync(JSON.stringify(recorded), { level: 9 }));
process.stdout.write(`${file.pathname}: ${log.length} entries, snapshot hash ${replayed.image}\n`);
