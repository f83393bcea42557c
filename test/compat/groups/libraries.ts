/**
 * Runs the programs in programs/libraries, which use the whole API of the Python, Go and Java libraries: with this
 * checkout's library against both versions of a member, and with the release's library against a new member.
 *
 * A program runs in an empty directory. Its arguments are a namespace of its own and the cluster's CA file. The
 * environment has the member's address, which accepts TLS and plain text, a token, and an instance with a free port.
 */
import { accessSync, constants, mkdirSync, mkdtempSync } from 'node:fs';
import path from 'node:path';
import * as z from 'zod';
import { freePort } from '../../support/ports.js';
import { releasedLibraries } from '../built-release.js';
import { certify } from '../certify.js';
import { expectContains } from '../difference.js';
import type { Play } from '../group.js';
import { languages, type Program } from '../languages.js';
import { MixedCluster, membersOnFreePorts } from '../mixed-cluster.js';
import { run } from '../processes.js';
import { isAtLeast } from '../releases.js';
import { enableAuth } from '../scenario/resume.js';
import { Session } from '../scenario/session.js';
import { password } from '../scenario/write.js';
import { expectSteps } from '../steps.js';
import type { Version } from '../versions.js';

const clients = path.join(import.meta.dirname, '../../../clients');

interface Server {
  readonly version: Version;
  readonly cluster: MixedCluster;
  readonly session: Session;
  readonly token: string;
}

export async function libraries(play: Play): Promise<void> {
  const { versions, checks } = play;
  if (!isAtLeast(versions.release, '0.4.0')) return;
  const sources = { new: clients, old: await releasedLibraries(versions.release) };
  const [fresh, old] = await Promise.all([startServer(play, 'new'), startServer(play, 'old')]);
  const servers = { new: [fresh, old], old: [fresh] };

  for (const [name, { tools, build }] of Object.entries(languages)) {
    const missing = Object.keys(tools).find((tool) => !isInstalled(tool));
    if (missing !== undefined) {
      console.log(`NOT TRIED WITH ${missing}: the ${name} library needs it (Debian: ${tools[missing]})`);
      continue;
    }
    const runs: (() => Promise<void>)[] = [];
    for (const version of ['new', 'old'] as const) {
      const directory = path.join(versions.work, `${name}-${version}`);
      mkdirSync(directory);
      const program = await checks.check(`${name}: the program builds with the ${version} library`, () =>
        build(path.join(sources[version], name), directory),
      );
      if (program)
        runs.push(...servers[version].map((server) => () => runProgram(play, name, version, program, server)));
    }
    await Promise.all(runs.map((start) => start()));
  }
  await Promise.all([fresh.cluster.down(), old.cluster.down()]);
}

function isInstalled(tool: string): boolean {
  return (process.env.PATH ?? '').split(path.delimiter).some((directory) => {
    try {
      accessSync(path.join(directory, tool), constants.X_OK);
      return true;
    } catch {
      return false;
    }
  });
}

/** Starts one member with TLS and authentication, which all languages share. */
async function startServer({ versions }: Play, version: Version): Promise<Server> {
  const directory = path.join(versions.work, `libraries-${version}`);
  await certify(path.join(directory, 'certs'), path.basename(directory), ['n1']);
  const cluster = new MixedCluster(versions, directory, await membersOnFreePorts(1), { tls: {} });
  await cluster.up(version);
  const session = new Session(versions[version].command, cluster, 'n1');
  await enableAuth(session);
  const login = `root:${password}`;
  const created = await session.http('POST /api/v1/tokens', { user: 'root', name: 'programs' }, { login });
  return { version, cluster, session, token: z.object({ secret: z.string() }).parse(created).secret };
}

async function runProgram(
  { versions, checks }: Play,
  language: string,
  library: Version,
  { command, env }: Program,
  { version, cluster, session, token }: Server,
): Promise<void> {
  const title = `${language}: ${library} library, ${version} server`;
  const namespace = `${language}-${library}`;
  const ran = await run([...command, namespace, path.join(cluster.directory, 'certs/ca.crt')], {
    cwd: mkdtempSync(path.join(versions.work, `${namespace}-`)),
    env: {
      ...env,
      ...{ QUORATE_ENDPOINTS: session.address, QUORATE_TOKEN: token, QUORATE_TOKEN_FILE: '', QUORATE_CACERT: '' },
      ...{ PORT: String(await freePort()), QUORATE_ZONE: 'eu-1', QUORATE_VERSION: '1.2.3' },
    },
  });
  await expectSteps(checks, title, ran);
  await checks.check(`${title}: the built-in server deregisters when the program exits`, async () => {
    const served = await session.http(`GET /api/v1/services/${namespace}/served`, undefined, { token });
    expectContains(served, { instances: [] });
  });
}
