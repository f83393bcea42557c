/** A cluster whose members share one xDS name, and the clients that connect to it. */

import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { CertificateFolder } from '../../../../src/cli/pki/folder.js';
import { connectWith } from '../../../../src/client/client.js';
import { connect, type QuorateClient } from '../../../../src/client/index.js';
import { runOrThrow } from '../../../compat/processes.js';
import { TestCluster } from '../../../support/cluster.js';
import { freePort } from '../../../support/ports.js';
import { until } from '../../../support/until.js';
import { Driver } from './driver.js';
import { type Language, trustStore } from './languages.js';

const cli = [process.execPath, path.join(import.meta.dirname, '../../../../dist/cli/main.js')];
/** The `hosts` file maps this name to the members' xDS addresses. */
const shared = { host: 'members.test', port: await freePort(), ipOf: (index: number) => `127.0.0.${11 + index}` };
const root = { user: 'root', password: 'only for this test' };

/** How a client finds the members: by their shared name, by a list of addresses, or through `quorate run --xds`. */
export type Route = 'name' | 'address list' | 'relay';

export class Site {
  readonly admin: QuorateClient;
  private token: string | undefined;
  private drivers = 0;

  private constructor(
    readonly cluster: TestCluster,
    private readonly secure: boolean,
  ) {
    const { endpoints, tls } = cluster;
    this.admin = connect({ endpoints, tls, timeoutMs: 60_000, ...(secure ? root : { anonymous: true }) });
  }

  /** @param secure enables TLS and authentication. Clients may then read only the services in `prod`. */
  static async start(secure: boolean, { name: language, lacks }: Language): Promise<Site> {
    // Unless the client needs it, plaintext is not allowed from loopback, which proves that the client uses TLS.
    const tls = secure ? `tls: { xds: { plain: [${lacks.includes('tls') ? '127.0.0.0/8' : ''}] } }` : '';
    const cluster = await TestCluster.prepare({ xds: true, tls: secure, timers: 'default' });
    const site = new Site(cluster, secure);
    try {
      let settings = (await readFile(cluster.settingsPath, 'utf8')).replace(/^tls: .*$/m, tls);
      for (const [index, { name, xds }] of cluster.members.entries()) {
        settings = settings.replace(`"${xds}"`, `"${shared.ipOf(index)}:${shared.port}"`);
        if (secure) await new CertificateFolder(site.file('certs')).addMember(name, [shared.host, shared.ipOf(index)]);
      }
      await writeFile(cluster.settingsPath, settings);
      for (const { name } of cluster.members) cluster.boot(name);
      await cluster.leader();
      if (secure) await site.enableAuthentication();
      if (secure && language === 'java') {
        const store = ['-keystore', site.file(trustStore.file), '-storepass', trustStore.password];
        await runOrThrow(['keytool', '-importcert', '-noprompt', '-file', site.file('certs/ca.crt'), ...store]);
      }
      return site;
    } catch (error) {
      await site.stop();
      throw error;
    }
  }

  /** Saves the output of `quorate xds bootstrap`, and returns the environment that makes a client use it. */
  async bootstrap(language: Language, id: string, route: Route = 'name', token = this.token) {
    const server = route === 'name' ? ['--server', `${shared.host}:${shared.port}`] : [];
    const options = [
      '--client',
      language.name,
      '--id',
      id,
      '--zone',
      'a',
      ...server,
      ...(token ? ['--with-token'] : []),
    ];
    const file = this.file(`${id}.json`);
    await writeFile(file, await runOrThrow([...cli, 'xds', 'bootstrap', ...options], { env: this.environment(token) }));
    return { GRPC_XDS_BOOTSTRAP: file };
  }

  /** Starts a driver in zone `a`. */
  async driver(language: Language, route: Route = 'name', token = this.token): Promise<Driver> {
    const id = `${language.name}-${++this.drivers}`;
    const command = language.driver(this.cluster.directory);
    if (route !== 'relay') return new Driver(command, await this.bootstrap(language, id, route, token));
    const options = ['--xds', '--service', 'prod/caller', '--id', id, '--port', 'auto', '--zone', 'a'];
    return new Driver([...cli, 'run', ...options, '--', ...command], this.environment(token));
  }

  /** Starts a member that was killed, and waits until it has caught up. */
  async restart(name: string): Promise<void> {
    const { cluster } = this;
    if (!cluster.isRunning(name)) cluster.boot(name);
    const client = connectWith(
      { endpoints: [cluster.member(name).client], tls: cluster.tls, ...(this.secure && root) },
      { membersMs: Number.POSITIVE_INFINITY },
    );
    await until(`${name} serves reads`, () => client.registry.listServices('prod').catch(() => undefined)).finally(() =>
      client.close(),
    );
  }

  async stop(): Promise<void> {
    await this.admin.close();
    await this.cluster.stop();
  }

  private async enableAuthentication(): Promise<void> {
    await this.cluster.client().auth.enable(root.user, root.password);
    await this.admin.auth.addRole('caller', ['service read prod/*', 'service register prod/caller']);
    await this.admin.auth.addUser('caller', { roles: ['caller'] });
    this.token = (await this.admin.auth.createToken('xds', { user: 'caller' })).secret;
  }

  private environment(token: string | undefined): Record<string, string> {
    const endpoints = this.cluster.endpoints.map((endpoint) => (this.secure ? `https://${endpoint}` : endpoint));
    return {
      QUORATE_ENDPOINTS: endpoints.join(','),
      ...(this.secure && { QUORATE_CACERT: this.file('certs/ca.crt') }),
      ...(token && { QUORATE_TOKEN: token }),
    };
  }

  private file(name: string): string {
    return path.join(this.cluster.directory, name);
  }
}
