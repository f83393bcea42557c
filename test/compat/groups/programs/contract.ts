/** Runs the libraries' contract (test/clients) with the last release's libraries or members. */
import { isInstalled, type LibraryName, libraryNames, type Sources } from '../../../clients/contract/libraries.js';
import { Runner } from '../../../clients/contract/runner.js';
import type { Scenario } from '../../../clients/contract/scenario.js';
import { type Cell, cells } from '../../../clients/contract/table.js';
import { cacheExchange, rollingUpgrade } from '../../../clients/contract/upgrades.js';
import { releasedClient, releasedCommand, releasedLibraries } from '../../built-release.js';
import type { Group, Play } from '../../group.js';

let previous: Promise<unknown> = Promise.resolve();

/** Each of these groups keeps the host busy, so they take turns. */
function group(run: (play: Play, installed: LibraryName[]) => Promise<void>): Group {
  return async (play) => {
    const installed = libraryNames.filter(isInstalled);
    for (const name of libraryNames)
      if (!installed.includes(name)) console.log(`NOT TRIED WITH ${name}: it is not installed`);
    const ended = previous.then(() => run(play, installed));
    previous = ended.catch(() => {});
    await ended;
  };
}

export const oldLibraries = group(async (play, installed) => {
  const runner = new Runner({ sources: await sourcesOf(play) });
  await check(play, runner, cellsFor(play, installed, 'libraries')).finally(() => runner.close());
});

export const oldMembers = group(async (play, installed) => {
  const runner = new Runner({ members: await releasedCommand(play.versions.release.version) });
  await check(play, runner, cellsFor(play, installed, 'members')).finally(() => runner.close());
});

export const libraryUpgrade = group(async (play, installed) => {
  const [old, fresh] = [new Runner({ sources: await sourcesOf(play) }), new Runner()];
  const cellOf = (library: LibraryName, scenario: Scenario, subject: string = library): Cell => ({
    title: `${subject}: ${scenario.name}`,
    scenario,
    library,
    variant: '',
  });
  try {
    const launches = await Promise.all(installed.flatMap((name) => [old.build(name), fresh.build(name)]));
    const rolling = rollingUpgrade(launches, await releasedCommand(play.versions.release.version));
    const exchanges = await Promise.all(
      installed.map(async (name) => cellOf(name, cacheExchange(await old.build(name)))),
    );
    await check(play, fresh, [cellOf('TypeScript', rolling, 'all libraries'), ...exchanges]);
  } finally {
    await Promise.all([old.close(), fresh.close()]);
  }
});

async function sourcesOf({ versions: { release } }: Play): Promise<Sources> {
  return {
    clients: await releasedLibraries(release),
    typescript: await releasedClient(release),
  };
}

/** Leaves out the rules that the release's libraries or members did not have yet. */
function cellsFor({ versions }: Play, installed: LibraryName[], part: 'libraries' | 'members'): Cell[] {
  return cells.filter(
    ({ library, scenario }) => installed.includes(library) && scenario.after?.[part] !== versions.release.version,
  );
}

async function check({ checks }: Play, runner: Runner, chosen: readonly Cell[]): Promise<void> {
  for (const [{ title }, outcome] of await runner.start(chosen)) {
    const { state, message } = await outcome;
    if (state === 'passed') checks.pass(title);
    else if (state === 'failed') checks.fail(title, message);
    else checks.note(`${title}: skipped, because it ${message}`);
  }
}
