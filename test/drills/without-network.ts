/** Starts a drill that has its own simulated network. */
import { once } from 'node:events';
import { removeDirectory, temporaryDirectory } from '../../src/testing/cleanup.js';
import { type Launch, languages } from '../clients/languages.js';
import { launch } from '../compat/processes.js';

/**
 * Runs `install`, which may need the network. It then runs this program again without one, and exits with it. Only that
 * second run returns, with the result of `install`, which must survive JSON.
 * @param installed the program's option `--installed`, which the first run sets for the second
 * @param launcherOf returns the command that creates the second run's namespaces
 */
export async function isolated<T>(
  installed: string | undefined,
  install: (directory: string) => Promise<T>,
  launcherOf: (result: T) => readonly string[] = () => ['unshare', '--net'],
): Promise<T> {
  if (installed !== undefined) return JSON.parse(installed);
  const directory = temporaryDirectory();
  const result = await install(directory);
  const self = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  const drill = launch([...launcherOf(result), ...self, '--installed', JSON.stringify(result)], { stdio: 'inherit' });
  const [code] = await once(drill, 'exit');
  await removeDirectory(directory);
  process.exit(code ?? 1);
}

/**
 * Like `isolated`, for the programs of the library guides.
 * @param without the languages to leave out
 */
export function withoutNetwork(
  installed: string | undefined,
  without: readonly string[],
): Promise<Record<string, Launch>> {
  return isolated(installed, async (directory) => {
    const libraries: Record<string, Launch> = {};
    for (const [name, { install }] of Object.entries(languages))
      if (!without.includes(name)) libraries[name] = await install(directory);
    return libraries;
  });
}
