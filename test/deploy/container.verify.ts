/** Runs the image of deploy/Containerfile on three hosts, with the commands of docs/operations/deploy.md. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { schemaErrors } from '../install/sbom.js';
import { Hosts } from '../support/hosts.js';
import { Desk } from './desk.js';
import { underLoad } from './load.js';
import { Members } from './members.js';
import { images, podman } from './podman.js';
import { hosts, page, programs } from './site.js';
import { Stranger } from './stranger.js';

const all = hosts(1, 2, 3);
const names = ['n1', 'n2', 'n3'];
const machines = Hosts.make(all);
const desk = new Desk();
let members: Members;
let stranger: Stranger;

/**
 * The hosts share one Podman store and file system, so containers, directories and volumes are named after their
 * members.
 */
function commandsFor(name: string): string {
  const [, commands = ''] = page.blocks('sh', 'Containers');
  return commands
    .replaceAll('n1.join', `${name}.join`)
    .replaceAll(' /etc/quorate', ` ${desk.file(name)}`)
    .replace(/(--name|--volume) quorate/g, `$1 ${name}`);
}

beforeAll(async () => {
  machines.enter(programs);
  await desk.type('quorate certs ca --cluster shop');
  members = new Members(desk.ca, desk.rootPassword);
  stranger = new Stranger(() => all);
  for (const [position, host] of all.entries()) {
    const name = names[position] ?? '';
    await desk.type(`quorate invite ${name} ${host}\n${commandsFor(name)}`, machines.nameOf(host));
  }
});
afterAll(async () => {
  await stranger?.stop();
  await members?.close();
  await podman('rm', '--force', '--ignore', '--time=0', ...names);
  await podman('volume', 'rm', '--force', ...names);
  await machines.remove();
  desk.remove();
});

test('no member has served an anonymous request', () => stranger.expectDenied());

test('the image adds little to its base and does not run as root', async () => {
  const sizeOf = async (image: string) => Number(await podman('image', 'inspect', '--format={{.Size}}', image));
  const added = (await sizeOf('quorate')) - (await sizeOf(images.base));
  console.log(`${Math.round(added / 1e6)} MB on top of the base`);
  expect(added).toBeLessThan(60e6);
  expect(await podman('exec', 'n1', 'id', '-u')).toBe('10001\n');
});

test('the image has the SBOM and the licenses of the native libraries', async () => {
  const read = (file: string) => podman('exec', 'n1', 'cat', `/opt/quorate/dist/${file}`);
  expect(schemaErrors(JSON.parse(await read('sbom.cdx.json')))).toEqual([]);
  expect(await read('LICENSES.txt')).toMatch(/^leveldb .*^snappy /ms);
});

test('SIGTERM stops the leader gracefully, and it restarts with its volume', async () => {
  const { leader } = await members.settled(all);
  const name = names[all.indexOf(leader)] ?? '';
  await underLoad(members.client(all), () => podman('stop', name));
  expect(await podman('container', 'inspect', '--format={{.State.ExitCode}}', name)).toBe('0\n');
  expect(await desk.type(`podman logs ${name} 2>&1`)).toMatch(/"stopping".*"leader elected".*"stopped"/s);
  await desk.type(`podman start ${name}`, machines.nameOf(leader));
  await members.settled(all);
});
