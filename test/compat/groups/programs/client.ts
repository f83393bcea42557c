/** Compiles the programs in `programs` with this version's package, and runs each client against the other server. */
import path from 'node:path';
import { build } from 'esbuild';
import { certify } from '../../certify.js';
import { expectEqual } from '../../checks.js';
import type { Play } from '../../group.js';
import { MixedCluster, membersOnFreePorts } from '../../mixed-cluster.js';
import { otherPorts } from '../../ports.js';
import { run } from '../../processes.js';
import { Session } from '../../scenario/session.js';
import { createMasterKey } from '../../scenario/write.js';
import { expectSteps } from '../../steps.js';
import type { Version } from '../../versions.js';

const programs = [
  'surface',
  'features',
  'tenants',
  'identity',
  'timeline',
  'groups',
  'namespaces',
  'remains',
  'signals',
  'callbacks',
  'services',
];

export async function client(play: Play): Promise<void> {
  const { checks, versions } = play;
  await checks.check('the programs compile', () => compile(play));
  for (const { directory } of [versions.old, versions.new])
    await build({ absWorkingDir: directory, entryPoints: ['programs/surface.ts'], outfile: 'programs/surface.mjs' });
  await against(play, 'new', ['new', 'old']);
  await against(play, 'old', ['new']);
}

async function compile({ versions }: Play): Promise<void> {
  const compiler = path.join(versions.new.directory, 'node_modules/typescript/bin/tsc');
  const command = [process.execPath, compiler, '-p', 'programs'];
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
  for (const name of programs)
    for (const version of clients)
      await runProgram(play, name, version, cluster.endpoints, `${name}: ${version} client, ${server} server`);
  await cluster.down();
}

async function runProgram(
  { versions, checks }: Play,
  name: string,
  version: Version,
  endpoints: string,
  title: string,
): Promise<void> {
  // surface.ts adds two members that are never started. They need four consecutive ports.
  const [sparePort] = await otherPorts(1);
  const command = [process.execPath, `programs/${name}.mjs`, endpoints, `${name}-${version}`, String(sparePort)];
  await expectSteps(checks, title, await run(command, { cwd: versions[version].directory }));
}
