/**
 * Runs the programs in programs/libraries, which use the whole API of the Python, Go and Java libraries: with this
 * checkout's library against both versions of a member, and with the release's library against a new member.
 *
 * A program runs in an empty directory. Its arguments are a namespace of its own and the cluster's CA file. The
 * environment has the member's address, which accepts TLS and plain text, a token, and an instance with a free port.
 *
 * The programs of 0.5.0 cache the document cached/limit and the service cached/web. Once the members have stopped, each
 * runs again in that directory with the other version of its library. Its namespace is then `offline`, for which it
 * only reads the two. The TypeScript client and `config sync` do the same.
 */
import { accessSync, constants, mkdtempSync, readFileSync } from 'node:fs';
import path from 'node:path';
import * as z from 'zod';
import { shellWord } from '../../../src/base/text/shell-word.js';
import { freePort } from '../../support/ports.js';
import { releasedLibraries } from '../built-release.js';
import { certify } from '../certify.js';
import { type Checks, expectEqual } from '../checks.js';
import { expectContains } from '../difference.js';
import type { Play } from '../group.js';
import { languages, type Program } from '../languages.js';
import { MixedCluster, membersOnFreePorts } from '../mixed-cluster.js';
import { type Ran, run } from '../processes.js';
import { isAtLeast } from '../releases.js';
import { registerRemote } from '../scenario/added-in-050.js';
import { enableAuth } from '../scenario/resume.js';
import { Session } from '../scenario/session.js';
import { password } from '../scenario/write.js';
import { expectSteps } from '../steps.js';
import type { Installed, Version } from '../versions.js';

const clients = path.join(import.meta.dirname, '../../../clients');

interface Server {
  readonly version: Version;
  readonly cluster: MixedCluster;
  readonly session: Session;
  readonly token: string;
}

/** One program with both versions of its library. */
interface Subject extends Readonly<Record<Version, Program>> {
  readonly name: string;
  readonly endsInServer?: boolean;
  readonly writesCaches: boolean;
  check(checks: Checks, title: string, ran: Ran, cwd: string): Promise<void>;
}

interface Run {
  readonly subject: Subject;
  readonly library: Version;
  readonly server: Server;
  readonly cwd: string;
}

export async function libraries(play: Play): Promise<void> {
  const { versions, checks } = play;
  if (!isAtLeast(versions.release, '0.4.0')) return;
  const subjects = await buildPrograms(play);
  if (isAtLeast(versions.release, '0.5.0')) subjects.push(...nodePrograms(play));
  const [fresh, old] = await Promise.all([startServer(play, 'new'), startServer(play, 'old')]);
  const pairs = [
    { library: 'new', server: fresh },
    { library: 'new', server: old },
    { library: 'old', server: fresh },
  ] as const;
  const runs = subjects.map((subject) =>
    pairs.map((pair) => ({ ...pair, subject, cwd: mkdtempSync(path.join(versions.work, `${subject.name}-`)) })),
  );
  for (const ofSubject of runs) await Promise.all(ofSubject.map((each) => runOnline(checks, each)));
  await Promise.all([fresh.cluster.down(), old.cluster.down()]);
  // These mostly wait for a member.
  const cached = runs.flat().filter(({ subject }) => subject.writesCaches);
  await Promise.all(cached.map((each) => runOffline(checks, each)));
}

async function buildPrograms({ versions: { release, work }, checks }: Play): Promise<Subject[]> {
  const sources = { new: clients, old: await releasedLibraries(release) };
  const subjects: Subject[] = [];
  for (const [language, { tools, programs, build }] of Object.entries(languages)) {
    const missing = Object.keys(tools).find((tool) => !isInstalled(tool));
    if (missing !== undefined) {
      console.log(`NOT TRIED WITH ${missing}: the ${language} library needs it (Debian: ${tools[missing]})`);
      continue;
    }
    const chosen = Object.entries(programs)
      .filter(([since]) => isAtLeast(release, since))
      .map(([since, file]) => ({ since, source: path.join(import.meta.dirname, '../programs/libraries', file) }));
    const files = chosen.map(({ source }) => source);
    const buildWith = (version: Version) =>
      checks.check(`${language}: the programs build with the ${version} library`, () =>
        build(path.join(sources[version], language), mkdtempSync(path.join(work, `${language}-${version}-`)), files),
      );
    const [fresh, old] = [await buildWith('new'), await buildWith('old')];
    if (!fresh || !old) continue;
    for (const { since, source } of chosen)
      subjects.push({
        name: `${language}-${since.replaceAll('.', '')}`,
        new: fresh(source),
        old: old(source),
        endsInServer: since === '0.4.0',
        writesCaches: since === '0.5.0',
        check: expectSteps,
      });
  }
  return subjects;
}

function nodePrograms({ versions }: Play): Subject[] {
  const both = (commandOf: (installed: Installed) => string[]) => ({
    new: { command: commandOf(versions.new) },
    old: { command: commandOf(versions.old) },
    writesCaches: true,
  });
  return [
    {
      name: 'typescript',
      ...both(({ directory }) => [process.execPath, path.join(directory, 'programs/libraries/caches.mjs')]),
      check: expectSteps,
    },
    {
      name: 'sync',
      // The shell takes the arguments that are meant for a program.
      ...both(({ command }) => ['sh', '-c', `${command.map(shellWord).join(' ')} config sync cached files --once`]),
      check: (checks, title, { code, errors }, cwd) =>
        checks.check(title, () => {
          expectEqual(code, 0, `${errors}: exit code`);
          expectEqual(readFileSync(path.join(cwd, 'files/limit'), 'utf8'), '42');
        }),
    },
  ];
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
  if (isAtLeast(versions.release, '0.5.0')) {
    await session.http('PUT /api/v1/documents/cached/limit', { value: { text: '42' } });
    await registerRemote(session, 'cached', 'web');
  }
  await enableAuth(session);
  const login = `root:${password}`;
  const created = await session.http('POST /api/v1/tokens', { user: 'root', name: 'programs' }, { login });
  return { version, cluster, session, token: z.object({ secret: z.string() }).parse(created).secret };
}

async function runOnline(checks: Checks, online: Run): Promise<void> {
  const { subject, library, server, cwd } = online;
  const title = `${subject.name}: ${library} library, ${server.version} server`;
  const namespace = `${subject.name}-${library}`;
  await subject.check(checks, title, await runProgram(online, namespace), cwd);
  if (!subject.endsInServer) return;
  await checks.check(`${title}: the built-in server deregisters when the program exits`, async () => {
    const { session, token } = server;
    const served = await session.http(`GET /api/v1/services/${namespace}/served`, undefined, { token });
    expectContains(served, { instances: [] });
  });
}

async function runOffline(checks: Checks, online: Run): Promise<void> {
  const { subject, server, cwd } = online;
  const library = online.library === 'new' ? 'old' : 'new';
  const title = `${subject.name}: ${library} library, files of the ${online.library} one from the ${server.version} server`;
  await subject.check(checks, title, await runProgram({ ...online, library }, 'offline'), cwd);
}

async function runProgram({ subject, library, server, cwd }: Run, namespace: string): Promise<Ran> {
  const { command, env } = subject[library];
  const { cluster, session, token } = server;
  return run([...command, namespace, path.join(cluster.directory, 'certs/ca.crt')], {
    cwd,
    env: {
      ...env,
      ...{ QUORATE_ENDPOINTS: session.address, QUORATE_TOKEN: token, QUORATE_TOKEN_FILE: '', QUORATE_CACERT: '' },
      ...{ PORT: String(await freePort()), QUORATE_ZONE: 'eu-1', QUORATE_VERSION: '1.2.3' },
    },
  });
}
