/**
 * Runs the programs in programs/libraries, which use the whole API of the Python, Go and Java libraries: with this
 * checkout's library against both versions of a member, and with the last release's library against a new member.
 *
 * A program runs in an empty directory. Its arguments are a namespace of its own and the cluster's CA file. The
 * environment has the member's address, which accepts TLS and plain text, a token, and an instance with a free port.
 * The document cached/limit has the value 42.
 */
import { mkdtempSync } from 'node:fs';
import path from 'node:path';
import * as z from 'zod';
import { present } from '../../../../src/base/assert.js';
import { freePort } from '../../../support/ports.js';
import { certify } from '../../certify.js';
import { expectContains } from '../../difference.js';
import type { Play } from '../../group.js';
import { libraryPrograms } from '../../library-programs.js';
import { MixedCluster, membersOnFreePorts } from '../../mixed-cluster.js';
import { run } from '../../processes.js';
import { enableAuth } from '../../scenario/resume.js';
import { Session } from '../../scenario/session.js';
import { password } from '../../scenario/write.js';
import { expectSteps } from '../../steps.js';
import type { Version } from '../../versions.js';

interface Server {
  readonly version: Version;
  readonly cluster: MixedCluster;
  readonly session: Session;
  readonly token: string;
}

export async function libraries(play: Play): Promise<void> {
  const files = [...(await programsOf(play, 'new')).keys()];
  const [fresh, old] = await Promise.all([startServer(play, 'new'), startServer(play, 'old')]);
  for (const file of files)
    await Promise.all([
      runProgram(play, file, 'new', fresh),
      runProgram(play, file, 'new', old),
      runProgram(play, file, 'old', fresh),
    ]);
  await Promise.all([fresh.cluster.down(), old.cluster.down()]);
}

async function programsOf({ versions }: Play, library: Version) {
  return new Map((await libraryPrograms(versions, library)).flatMap(({ programs }) => [...programs]));
}

/** Starts one member with TLS and authentication, which all languages share. */
async function startServer({ versions }: Play, version: Version): Promise<Server> {
  const directory = path.join(versions.work, `libraries-${version}`);
  await certify(path.join(directory, 'certs'), path.basename(directory), ['n1']);
  const cluster = new MixedCluster(versions, directory, await membersOnFreePorts(1), { tls: {} });
  await cluster.up(version);
  const session = new Session(versions[version].command, cluster, 'n1');
  await session.http('PUT /api/v1/documents/cached/limit', { value: { text: '42' } });
  await enableAuth(session);
  const login = `root:${password}`;
  const created = await session.http('POST /api/v1/tokens', { user: 'root', name: 'programs' }, { login });
  return { version, cluster, session, token: z.object({ secret: z.string() }).parse(created).secret };
}

async function runProgram(play: Play, file: string, library: Version, server: Server): Promise<void> {
  const { cluster, session, token } = server;
  const { command, env } = present((await programsOf(play, library)).get(file), `the program ${file}`);
  const title = `${file}: ${library} library, ${server.version} server`;
  const namespace = `${file.toLowerCase().replace('.', '-')}-${library}`;
  const ran = await run([...command, namespace, path.join(cluster.directory, 'certs/ca.crt')], {
    cwd: mkdtempSync(path.join(play.versions.work, `${namespace}-`)),
    env: {
      ...env,
      ...{ QUORATE_ENDPOINTS: session.address, QUORATE_TOKEN: token, QUORATE_TOKEN_FILE: '', QUORATE_CACERT: '' },
      ...{ PORT: String(await freePort()), QUORATE_ZONE: 'eu-1', QUORATE_VERSION: '1.2.3' },
    },
  });
  await expectSteps(play.checks, title, ran);
  // Only these programs end in the library's built-in server.
  if (!namespace.startsWith('surface-')) return;
  await play.checks.check(`${title}: the built-in server deregisters when the program exits`, async () => {
    const served = await session.http(`GET /api/v1/services/${namespace}/served`, undefined, { token });
    expectContains(served, { instances: [] });
  });
}
