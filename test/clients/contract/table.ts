/** The contract: every scenario, by every library that it applies to. */
import { applies } from './exceptions.js';
import { type LibraryName, libraries, libraryNames } from './libraries.js';
import type { Scenario } from './scenario.js';
import { caches } from './scenarios/caches.js';
import { connecting } from './scenarios/connecting.js';
import { counts } from './scenarios/counts.js';
import { discovery } from './scenarios/discovery.js';
import { documents } from './scenarios/documents.js';
import { registration } from './scenarios/registration.js';
import { shutdown } from './scenarios/shutdown.js';
import { startup } from './scenarios/startup.js';

export const scenarios = { connecting, registration, discovery, documents, caches, startup, counts, shutdown };

export interface Cell {
  readonly title: string;
  readonly scenario: Scenario;
  readonly library: LibraryName;
  readonly server: string;
}

function serversOf({ servers, except = [], only }: Scenario, library: LibraryName): string[] {
  const all = libraries[library].servers;
  return all
    .filter((server) => servers === 'all' || server === (servers ?? all[0]))
    .filter((server) => !except.some((name) => applies(name, library, server)))
    .filter((server) => only === undefined || applies(only, library, server));
}

/** In the order in which they should start. */
export const cells: readonly Cell[] = Object.entries(scenarios)
  .flatMap(([section, rows]) => rows.map((scenario) => ({ section, scenario })))
  .sort((a, b) => Number(b.scenario.isSlow ?? false) - Number(a.scenario.isSlow ?? false))
  .flatMap(({ section, scenario }) =>
    libraryNames.flatMap((library) =>
      serversOf(scenario, library).map((server) => {
        const title = `${library}${scenario.servers ? ` (${server})` : ''}: ${section}: ${scenario.name}`;
        return { title, scenario, library, server };
      }),
    ),
  );
