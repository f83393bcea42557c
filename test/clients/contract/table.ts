/** The contract: every scenario, by every library that it applies to. */
import { applies } from './exceptions.js';
import { type LibraryName, libraries, libraryNames } from './libraries.js';
import type { Scenario } from './scenario.js';
import { addresses } from './scenarios/addresses.js';
import { caches } from './scenarios/caches.js';
import { connecting } from './scenarios/connecting.js';
import { counts } from './scenarios/counts.js';
import { discovery } from './scenarios/discovery.js';
import { documents } from './scenarios/documents.js';
import { encryption } from './scenarios/encryption.js';
import { grpcCounts } from './scenarios/grpc-counts.js';
import { longevity } from './scenarios/longevity.js';
import { ownAddress } from './scenarios/own-address.js';
import { recovery } from './scenarios/recovery.js';
import { registration } from './scenarios/registration.js';
import { shutdown } from './scenarios/shutdown.js';
import { startup } from './scenarios/startup.js';

export const scenarios = {
  connecting,
  encryption,
  addresses,
  'own address': ownAddress,
  registration,
  discovery,
  documents,
  caches,
  startup,
  recovery,
  counts,
  'gRPC counts': grpcCounts,
  shutdown,
  longevity,
};

export interface Cell {
  readonly title: string;
  readonly scenario: Scenario;
  readonly library: LibraryName;
  /** One of the library's servers or callers. */
  readonly variant: string;
}

function variantsOf({ each, among, except = [], only }: Scenario, library: LibraryName): string[] {
  return (each ? libraries[library][each] : [''])
    .filter((variant) => among?.includes(variant) ?? true)
    .filter((variant) => !except.some((name) => applies(name, library, variant)))
    .filter((variant) => only === undefined || applies(only, library, variant));
}

/** In the order in which they should start. */
export const allCells: readonly Cell[] = Object.entries(scenarios)
  .flatMap(([section, rows]) => rows.map((scenario) => ({ section, scenario })))
  .sort((a, b) => Number(b.scenario.isSlow ?? false) - Number(a.scenario.isSlow ?? false))
  .flatMap(({ section, scenario }) =>
    libraryNames.flatMap((library) =>
      variantsOf(scenario, library).map((variant) => {
        const title = `${library}${variant ? ` (${variant})` : ''}: ${section}: ${scenario.name}`;
        return { title, scenario, library, variant };
      }),
    ),
  );

/** The cells of `.ci/run --full`. gRPC for the other languages is a large download and build, so `verify -- languages` runs those. */
export const cells = allCells.filter(
  ({ scenario, library }) => scenario.each !== 'grpcServers' || library === 'TypeScript',
);
