/**
 * Breaks rules in a copy of each library, and checks that the contract fails for the right reason. The rules are
 * independent, so one build has all of a library's changes.
 *
 *   npm run verify -- library-mutants
 */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { present } from '../../../src/base/assert.js';
import { packageFile } from '../../../src/base/package.js';
import { removeDirectory, temporaryDirectory } from '../../../src/testing/cleanup.js';
import { type LibraryName, libraryNames, sourcesIn } from './libraries.js';
import { Runner } from './runner.js';
import { cells } from './table.js';

interface Mutant {
  /** A part of the name of the scenario that must fail. */
  readonly scenario: string;
  readonly failure: RegExp;
  /** Leaves out the libraries that skip the scenario. */
  readonly edits: Readonly<Partial<Record<LibraryName, readonly [file: string, from: string, to: string]>>>;
}

const roots: Readonly<Record<LibraryName, string>> = {
  TypeScript: 'src/client',
  Python: 'clients/python/src/quorate',
  Go: 'clients/go',
  Java: 'clients/java/src/main/java/io/quorate/client',
};

const mutants: readonly Mutant[] = [
  {
    scenario: 'drops connection attempts',
    failure: /\+ +'dead'/,
    edits: {
      TypeScript: ['balancing/fetch.ts', ' || isStuckConnecting(url)', ''],
      Python: ['_service.py', 'self.eject(instance)', 'pass'],
      Go: ['round_trip.go', 'p.service.Eject(peer)', ''],
      Java: ['Service.java', ' eject(instance);', ''],
    },
  },
  {
    scenario: 'even at the same endpoint',
    failure: /the watch has used the cache file/,
    edits: {
      TypeScript: ['cache-label.ts', 'cluster === own.cluster', 'true'],
      Python: ['_cache.py', 'label["cluster"] == members.cluster', 'True'],
      Go: ['cache.go', 'l.Cluster != own.Cluster', 'false'],
      Java: ['Cache.java', 'cluster.equals(origin.cluster())', 'true'],
    },
  },
  {
    scenario: 'only once it is promoted',
    failure: /the canary version is in the file/,
    edits: {
      TypeScript: ['binding/stable-documents.ts', '({ release }) => release !== 0', '() => false'],
      Python: ['_document.py', 'bool(update.get("release"))', 'False'],
      Go: ['document_cache.go', ' || u.Release != 0', ''],
      Java: ['Document.java', 'update.release() == 0', 'true'],
    },
  },
  {
    scenario: 'but not health checks',
    failure: /health checks: 1 calls/,
    edits: {
      TypeScript: ['config/request-counter.ts', 'kube-probe', 'other'],
      Python: ['_outcome.py', 'kube-probe', 'other'],
      Go: ['handler.go', 'kube-probe', 'other'],
      Java: ['ServedRequests.java', 'kube-probe', 'other'],
    },
  },
  {
    scenario: 'leaves a failed member alone',
    failure: /the client still dials/,
    edits: {
      TypeScript: [
        'connection/redialer.ts',
        '() => this.replace()',
        '() => (this.replace(), this.client.getChannel().getConnectivityState(true))',
      ],
      Python: ['_channel.py', 'attempts = Round(', 'self._members.move_to(self._members._urls[0]); attempts = Round('],
      Go: ['transport.go', 'failed, retryUntil := ', 'if via == t.control { first = 0 }; failed, retryUntil := '],
      Java: [
        'Channel.java',
        'return send(request, end, new',
        'members.skip(members.current()); return send(request, end, new',
      ],
    },
  },
  {
    scenario: 'hung only if its handler never ends',
    failure: /a hung handler: 114 calls and 3 errors/,
    edits: {
      TypeScript: ['config/short-timeouts.ts', ' && this.score >= timeoutScore', ''],
      Python: ['_short_timeouts.py', ' and self._score >= TIMEOUT_SCORE', ''],
      Go: ['short_timeouts.go', 't.score >= timeoutScore', 'true'],
    },
  },
];

const copy = temporaryDirectory();
const runner = new Runner({ sources: sourcesIn(copy), attempts: 1 });
try {
  for (const name of ['src', 'clients']) cpSync(packageFile(name), path.join(copy, name), { recursive: true });
  const expected = mutants.flatMap(({ scenario, failure, edits }) =>
    libraryNames.flatMap((library) => {
      const edit = edits[library];
      if (!edit) return [];
      const [name, from, to] = edit;
      const file = path.join(copy, roots[library], name);
      const source = readFileSync(file, 'utf8');
      if (!source.includes(from)) throw new Error(`${name} no longer contains "${from}"; update the mutant`);
      writeFileSync(file, source.replace(from, to));
      const cell = cells.find((each) => each.library === library && each.title.includes(scenario));
      return { cell: present(cell, `a scenario named "${scenario}"`), failure };
    }),
  );
  const outcomes = await runner.start(expected.map(({ cell }) => cell));
  for (const { cell, failure } of expected) {
    const outcome = await outcomes.get(cell);
    const isDetected = outcome?.state === 'failed' && failure.test(outcome.message);
    console.log(isDetected ? `detected  ${cell.title}` : `MISSED  ${cell.title}\n${outcome?.message}`);
    if (!isDetected) process.exitCode = 1;
  }
} finally {
  await runner.close();
  await removeDirectory(copy);
}
