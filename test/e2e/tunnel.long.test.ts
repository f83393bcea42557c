/**
 * Staging advertises addresses on 127.0.0.1, where a developer's own cluster of the same name runs. Its members listen on
 * 127.0.0.2, and programs reach n1 through a tunnel.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { eraHeader, eraOf, lineageHeader, lineageOf } from '../../src/base/lineage.js';
import { connectWith, type QuorateClient } from '../../src/client/client.js';
import { defaultTuning } from '../../src/client/options.js';
import { lightTransport } from '../../src/terminal/connect/light-transport.js';
import { authService } from '../../src/wire/proto/gen/quorate.js';
import { Link } from '../chaos/link.js';
import { runCli } from '../cli/run-cli.js';
import { consulRequest } from '../support/agent.js';
import { TestCluster } from '../support/cluster.js';
import { type RunningCommand, startWith } from '../support/command.js';
import { freePort } from '../support/ports.js';
import { restoreInPlace } from '../support/restore.js';
import { until, untilSucceeds } from '../support/until.js';

const hidden = '127.0.0.2';
const portOf = (address: string) => Number(address.split(':')[1]);
/** Runs the members of another version, such as a release. */
const script = process.env.TUNNEL_MEMBER;

describe.runIf(process.platform === 'linux')('through a tunnel', () => {
  let staging: TestCluster;
  let laptop: TestCluster;
  let tunnel: Link;
  let endpoint: string;
  const links: Link[] = [];
  /** Clients that use only staging's n1, and only the laptop's. */
  let remote: QuorateClient;
  let local: QuorateClient;

  const cli = (line: string, endpoints = [endpoint]) => runCli(line, { endpoints });
  const hiddenAddress = (name: string) => `${hidden}:${portOf(staging.member(name).client)}`;

  function run(...line: string[]): RunningCommand {
    const running = startWith([], { directory: staging.directory, endpoints: [endpoint] }, ...line);
    onTestFinished(async () => {
      running.signal('SIGKILL');
      await running.ended();
    });
    return running;
  }

  beforeAll(async () => {
    [staging, laptop] = [await TestCluster.prepare(), await TestCluster.prepare()];
    let settings = readFileSync(laptop.settingsPath, 'utf8');
    for (const member of laptop.members) {
      const { client, peer } = staging.member(member.name);
      settings = settings.replace(member.client, client);
      Object.assign(member, { client });
      links.push(new Link(portOf(peer), portOf(peer), hidden));
    }
    writeFileSync(laptop.settingsPath, settings);
    await Promise.all(links.map((link) => link.open()));
    for (const { name } of staging.members) staging.boot(name, { flags: ['--listen', hidden], script });
    tunnel = new Link(portOf(staging.member('n1').client), await freePort(), hidden);
    endpoint = `127.0.0.1:${await tunnel.open()}`;
    remote = connectWith({ endpoints: hiddenAddress('n1') }, { membersMs: Number.POSITIVE_INFINITY });
    await untilSucceeds('staging is up', () => remote.config.put('prod/db', 'staging'));
    await until('it has a lineage, if its version has', async () => {
      const { level, knownLevel } = await remote.cluster.status();
      return level === knownLevel;
    });
  });

  afterAll(async () => {
    await remote?.close();
    for (const link of [tunnel, ...links]) link?.close();
    await Promise.all([staging?.stop(), laptop?.stop()]);
  });

  it('says that the other members cannot be reached, and does not point to disaster recovery', async () => {
    const status = await cli('status');
    expect(status.code).toBe(5);
    expect(status.errors).toContain('n1 has a quorum, but the other members cannot be reached from here');
    const doctor = await cli('doctor');
    expect(doctor.output).toContain('the other members cannot be reached from here');
    for (const { output, errors } of [status, doctor])
      expect(output + errors).not.toMatch(/disaster|no quorum|majority/);
    expect((await cli('cluster wait --timeout 300ms')).code).toBe(5);
  });

  it('counts a member once, however many addresses lead to it', async () => {
    expect((await cli('status', [endpoint, hiddenAddress('n1')])).code).toBe(5);
    expect((await cli('status', [endpoint, hiddenAddress('n2')])).code).toBe(0);
  });

  it('lists each member once if all have a tunnel, and names those whose own address does not respond', async () => {
    const { output } = await cli('status', [endpoint, hiddenAddress('n2'), hiddenAddress('n3')]);
    expect(output.match(/^n\d/gm)).toEqual(['n1', 'n2', 'n3']);
    expect(output).toMatch(/advertised addresses do not respond from here: .*\(n1\).*\(n3\)/);
  });

  it('does not ask for an address of each member once it has them', async () => {
    const { output } = await cli('doctor', [endpoint, hiddenAddress('n2'), hiddenAddress('n3')]);
    expect(output).toContain('3 of 3 responding');
    expect(output).not.toContain('list an address');
    expect(output).toContain('open this port in the firewall');
  });

  describe("beside the developer's own cluster", () => {
    const backup = () => path.join(laptop.directory, 'staging.snapshot');

    beforeAll(async () => {
      // A later backup would hold leases, whose expiry would look like a write to the copy.
      expect(await cli(`backup save ${backup()}`)).toMatchObject({ code: 0 });
      for (const { name } of laptop.members) laptop.boot(name, { script });
      await laptop.leader();
      local = laptop.pinned('n1');
      await local.config.put('prod/db', 'laptop');
    });

    it('status and doctor leave its members out, and say so', async () => {
      const { code, output } = await cli('status');
      expect(code).toBe(5);
      expect(output.match(/^n\d .*/gm)).toEqual([expect.stringContaining(endpoint)]);
      expect(output).toMatch(/left out .*\(n1\).*\(n3\), which lead to another cluster/);
      const json = JSON.parse((await cli('status --json')).output);
      expect([json.members.length, json.otherCluster.length]).toEqual([1, 3]);
      const doctor = await cli('doctor');
      expect(doctor.output).toContain('1 of 3 responding');
      expect(doctor.output.match(/leads to another cluster/g)).toHaveLength(3);
      expect((await cli('doctor', [endpoint, hiddenAddress('n2'), hiddenAddress('n3')])).output).not.toContain(
        'list an address',
      );
    });

    it('status never leaves a configured endpoint out', async () => {
      const endpoints = [endpoint, laptop.member('n1').client];
      const { members } = JSON.parse((await cli('status --json', endpoints)).output);
      for (const clientAddress of endpoints)
        expect(members).toContainEqual(expect.objectContaining({ clientAddress, reachable: true }));
    });

    it('cluster wait and a rolling restart do not count its members as healthy', async () => {
      const marker = path.join(staging.directory, 'restarted');
      for (const line of ['cluster wait --timeout 1s', `cluster restart --timeout 1s -- touch ${marker}-{name}`]) {
        const { code, errors } = await cli(line);
        expect([code, errors]).toEqual([5, expect.stringContaining('leads to another cluster')]);
      }
      expect(['n1', 'n2', 'n3'].filter((name) => existsSync(`${marker}-${name}`))).toEqual([]);
    });

    it.each([
      ['drops', 'was bootstrapped'],
      ['stalls', "was restored from staging's backup"],
    ])('programs stay with staging while the tunnel %s, if the other cluster %s', async (fault, origin) => {
      if (origin.includes('restored')) await restoreInPlace(laptop, backup(), { script });
      const warnings: string[] = [];
      const log = { debug() {}, info() {}, error() {}, warn: (_: object, text: string) => warnings.push(text) };
      const client = connectWith({ endpoints: endpoint, log }, {});
      onTestFinished(() => client.close());
      const view = client.config.view({ namespace: 'prod' });
      await view.ready();

      const file = (name: string) => path.join(staging.directory, `${fault}-${name}`);
      const sync = run('config', 'sync', 'prod', file('sync'));
      const register = run('service', 'register', `prod/${fault}`, '127.0.0.1:9', '--ttl', '3s');
      const http = `127.0.0.1:${await freePort()}`;
      const agent = run('agent', '--node', fault, '--http', http, '--no-dns');
      // The editor stays open until the tunnel has failed.
      writeFileSync(
        file('editor'),
        `touch ${file('open')}; until [ -e ${file('save')} ]; do sleep 0.05; done; echo ${fault} > "$1"`,
      );
      await remote.config.put(`prod/${fault}`, 'before');
      await local.config.put(`prod/${fault}`, 'laptop');
      const environment = { EDITOR: `sh ${file('editor')}`, PATH: process.env.PATH };
      onTestFinished(() => writeFileSync(file('save'), ''));
      const edit = runCli(`config edit prod/${fault} --timeout 60s`, {
        endpoints: endpoint,
        environment,
        typed: ['y'],
      });
      const instancesAt = async ({ registry }: QuorateClient) => (await registry.listInstances('prod', fault)).length;
      await until('the programs have started', async () => {
        const hasFiles = existsSync(file('open')) && existsSync(path.join(file('sync'), 'db'));
        return hasFiles && agent.output.includes('the agent is ready') && (await instancesAt(remote)) === 1;
      });
      // A heartbeat has told the agent the members.
      await consulRequest(http, 'PUT agent/service/register', { Name: `agent-${fault}` });
      const { revision } = await local.cluster.status();

      if (fault === 'drops') tunnel.close();
      else for (const side of ['caller', 'listener'] as const) tunnel.block(side);
      writeFileSync(file('save'), '');
      const written = client.config.put('prod/written', fault, { timeoutMs: 60_000 });
      await until('each program has met the other cluster, or has written to it', async () => {
        const logs = [warnings.join(), sync.errors, register.errors, agent.output];
        return (
          logs.every((text) => text.includes('another cluster')) || (await local.cluster.status()).revision > revision
        );
      });
      await tunnel.open();
      tunnel.unblock();

      await written;
      expect(await edit).toMatchObject({ code: 0 });
      expect((await local.cluster.status()).revision).toBe(revision);
      expect((await remote.config.get(`prod/${fault}`))?.text()).toBe(fault);
      await remote.config.put('prod/db', fault);
      await until('the view is current', () => view.current.get('db')?.text() === fault);
      await until('the file is current', () => readFileSync(path.join(file('sync'), 'db'), 'utf8') === fault);
      await until('the instance is registered', async () => (await instancesAt(remote)) === 1);
      await until('the agent writes', async () => (await consulRequest(http, `PUT kv/${fault}`, 'x')).status === 200);
      expect((await local.cluster.status()).revision).toBe(revision);
    });
  });

  it('identifies a member to anyone without a quorum, and then points to disaster recovery', async () => {
    const passwordFile = path.join(staging.directory, 'password');
    writeFileSync(passwordFile, 'correct horse battery', { mode: 0o600 });
    const { timelineId = 0, id: clusterId } = await remote.cluster.identity();
    expect(await cli(`auth enable ann --yes --new-password-file ${passwordFile}`)).toMatchObject({ code: 0 });
    const environment = { QUORATE_USER: 'ann', QUORATE_PASSWORD_FILE: passwordFile };
    const status = () => runCli('status', { endpoints: endpoint, environment });
    expect(await status()).toMatchObject({
      output: expect.stringContaining('left out'),
      errors: expect.stringContaining('n1 has a quorum'),
    });

    await Promise.all([staging.kill('n2'), staging.kill('n3')]);
    expect(await status()).toMatchObject({ code: 5, errors: expect.stringContaining('disaster-recovery') });
    const transport = lightTransport(endpoint, undefined, defaultTuning);
    onTestFinished(() => transport.close());
    const header = await new Promise((resolve) =>
      transport.unary(authService.logout, Buffer.alloc(0), {}, Date.now() + 60_000, (failure, response) =>
        resolve(failure ?? response?.header),
      ),
    );
    expect(header).toMatchObject({ clusterId, timelineId });
    const { headers } = await fetch(`http://${endpoint}/v1/status/leader`);
    expect(headers.get(lineageHeader)).toBe(lineageOf({ clusterId, eraId: timelineId }));
    expect(headers.get(eraHeader)).toBe(eraOf({ clusterId, eraId: timelineId }));
  });
});
