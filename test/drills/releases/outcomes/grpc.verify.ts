/** The release drill's cells for gRPC servers, whose health checks pass whatever the value does to calls. */
import { mkdtempSync } from 'node:fs';
import path from 'node:path';
import { expect, it } from 'vitest';
import { checkout, libraries, libraryNames } from '../../../clients/contract/libraries.js';
import { buildGrpcServer } from '../../../clients/grpc/servers.js';
import { runDrill } from '../../drill.js';
import { Site } from '../../site.js';
import { columnsOf, only, type Subject } from './columns.js';
import { grpcEvents } from './events.js';

it.for(libraryNames)('%s: a release is rolled back if it breaks gRPC calls, and is otherwise promoted', (library) =>
  Site.with({ members: 3 }, async (site) => {
    const build = (name: typeof library) =>
      buildGrpcServer(name, checkout, mkdtempSync(path.join(site.cluster.directory, name)));
    const [{ command, env }, typescript] = [await build(library), await build('TypeScript')];
    // Python's third server runs the handlers of the first with the interceptor of the second.
    const servers = libraries[library].grpcServers.slice(0, 2);
    const reason = "Endless calls use up the program's threads, so the canary cannot recover on the stable value.";
    const notApplicable = only(grpcEvents, (event) => library !== 'Python' || event !== grpcEvents.hangs, reason);
    const rows = servers.map((name) => ({ name, command, env: { ...env, SERVER: name }, isGrpc: true, notApplicable }));
    const control = {
      name: 'control: no interceptor',
      isControl: true,
      isGrpc: true,
      command: typescript.command,
      env: { ...typescript.env, UNCOUNTED: '1' },
      notApplicable: only(
        grpcEvents,
        (event) => event === grpcEvents.fails,
        'One cell proves that the drill can fail.',
      ),
    };
    const { table, problems } = await runDrill<Subject>([...rows, control], await columnsOf(site, grpcEvents));
    console.log(table);
    expect(problems).toEqual([]);
  }),
);
