/**
 * Compiles and runs programs written for a release with this version's package, and runs each client against the other
 * server.
 */
import path from 'node:path';
import { certify } from '../certify.js';
import { expectEqual } from '../checks.js';
import type { Play } from '../group.js';
import { MixedCluster, membersOnFreePorts } from '../mixed-cluster.js';
import { otherPorts } from '../ports.js';
import { run } from '../processes.js';
import { isAtLeast } from '../releases.js';
import { Session } from '../scenario/session.js';
import { createMasterKey } from '../scenario/write.js';
import { expectSteps } from '../steps.js';
import type { Version } from '../versions.js';

/** Each program has its own tsconfig file. It runs with the clients and servers of its release and later ones. */
const programs = [
  { name: 'surface', file: 'surface.js', since: '0.1.0' },
  { name: 'features', file: 'features.mjs', since: '0.2.0' },
  { name: 'tenants', file: 'tenants.mjs', since: '0.3.0' },
  { name: 'identity', file: 'identity.mjs', since: '0.4.0' },
  { name: 'timeline', file: 'timeline.mjs', since: '0.5.0' },
  { name: 'groups', file: 'groups.mjs', since: '0.6.0' },
  { name: 'namespaces', file: 'namespaces.mjs', since: '0.7.0' },
  { name: 'remains', file: 'remains.mjs', since: '0.8.0' },
  { name: 'signals', file: 'signals.mjs', since: '0.9.0' },
  { name: 'callbacks', file: 'callbacks.mjs', since: '0.10.0' },
];

/** The programs that have run with this version on both sides, where the release makes no difference. */
const ranWithoutRelease = new Set<string>();

export async function client(play: Play): Promise<void> {
  const { checks, versions } = play;
  for (const { name, since } of [...programs, { name: 'examples', since: '0.1.0' }])
    if (since === versions.release.version)
      await checks.check(`the program "${name}" compiles`, () => compile(play, name));
  await against(play, 'new', ['new', 'old']);
  await against(play, 'old', ['new']);
}

async function compile({ versions }: Play, program: string): Promise<void> {
  const compiler = path.join(versions.new.directory, 'node_modules/typescript/bin/tsc');
  const command = [process.execPath, compiler, '-p', `programs/tsconfig.${program}.json`];
  const { code, output } = await run(command, { cwd: versions.new.directory });
  expectEqual(code, 0, `compiler output: ${output.trim().split('\n').slice(0, 3).join(' | ')}; exit code`);
}

/** Runs the programs with each client version against one server version. */
async function against(play: Play, server: Version, clients: readonly Version[]): Promise<void> {
  const members = await membersOnFreePorts();
  const directory = path.join(play.versions.work, `client-${server}`);
  const isEncrypted = play.tls && server === 'new';
  if (isEncrypted)
    await certify(
      path.join(directory, 'certs'),
      path.basename(directory),
      members.map(({ name }) => name),
    );
  const cluster = new MixedCluster(play.versions, directory, members, isEncrypted ? { tls: {} } : {});
  await createMasterKey(new Session(play.versions.new.command, cluster, 'n1'));
  await cluster.up(server);
  for (const { name, file } of programs.filter(({ since }) => isAtLeast(play.versions.release, since)))
    for (const version of clients) {
      if (version === server) {
        if (ranWithoutRelease.has(name)) continue;
        ranWithoutRelease.add(name);
      }
      await runProgram(play, file, version, cluster.endpoints, `${name}: ${version} client, ${server} server`);
    }
  await cluster.down();
}

async function runProgram(
  { versions, checks }: Play,
  file: string,
  version: Version,
  endpoints: string,
  title: string,
): Promise<void> {
  // surface.js adds two members that are never started. They need four consecutive ports.
  const [sparePort] = await otherPorts(1);
  const command = [
    process.execPath,
    `programs/${file}`,
    endpoints,
    `${path.parse(file).name}-${version}`,
    String(sparePort),
  ];
  await expectSteps(checks, title, await run(command, { cwd: versions[version].directory }));
}
