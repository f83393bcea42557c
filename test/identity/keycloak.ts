/** A real Keycloak with the realm `shop`, set up as docs/guides/single-sign-on.md describes. */
import path from 'node:path';
import { keycloakPrefix } from '../../tools/installed.mjs';
import { freePort } from '../support/ports.js';
import { Programs } from '../support/programs.js';
import { until } from '../support/until.js';

const admin = { username: 'admin', password: 'password of admin' };
/** Keycloak's first start connects to the host's D-Bus socket, if there is one. */
const withoutDbus = 'if [ -d /run/dbus ]; then mount -t tmpfs none /run/dbus; fi; exec "$@"';

export const clientSecret = 'the secret of the client';

function clientOf(clientId: string, redirectUris: readonly string[]) {
  const config = { 'claim.name': 'groups', 'full.path': 'true', 'id.token.claim': 'true' };
  return {
    clientId,
    redirectUris,
    attributes: { 'oauth2.device.authorization.grant.enabled': 'true', 'pkce.code.challenge.method': 'S256' },
    protocolMappers: [
      { name: 'groups', protocol: 'openid-connect', protocolMapper: 'oidc-group-membership-mapper', config },
    ],
  };
}

function userOf(username: string, ...groups: string[]) {
  const credentials = [{ type: 'password', value: `password of ${username}` }];
  return {
    username,
    enabled: true,
    email: `${username}@shop.test`,
    firstName: username,
    lastName: 'Test',
    groups,
    credentials,
  };
}

export class Keycloak {
  private readonly programs = new Programs();
  host = '';

  get issuer(): string {
    return `http://${this.host}/realms/shop`;
  }

  /** @param redirectUris those of the public client `quorate` and of the confidential client `confidential` */
  async start(redirectUris: readonly string[]): Promise<void> {
    const port = await freePort();
    this.host = `127.0.0.1:${port}`;
    const line = [
      path.join(keycloakPrefix, 'bin/kc.sh'),
      'start-dev',
      '--db=dev-mem',
      '--http-host=127.0.0.1',
      `--http-port=${port}`,
    ];
    const env = {
      ...process.env,
      KC_BOOTSTRAP_ADMIN_USERNAME: admin.username,
      KC_BOOTSTRAP_ADMIN_PASSWORD: admin.password,
      JAVA_OPTS_APPEND: '-XX:TieredStopAtLevel=1 -XX:-UseG1GC -XX:+UseSerialGC -Xms256m',
    };
    const server = this.programs.start('unshare', ['--mount', 'sh', '-ec', withoutDbus, 'sh', ...line], { env });
    await until(
      'Keycloak has started',
      () => server.exitCode !== null || this.adminToken().catch(() => false),
      540_000,
      1_000,
    );
    if (server.exitCode !== null) throw new Error(this.programs.output);
    await this.manage('POST', '', {
      realm: 'shop',
      enabled: true,
      oauth2DevicePollingInterval: 1,
      groups: [{ name: 'web' }, { name: 'ops' }],
      users: [userOf('ann', '/web'), userOf('bob', '/web', '/ops'), userOf('eve')],
      clients: [
        { ...clientOf('quorate', redirectUris), publicClient: true },
        { ...clientOf('confidential', redirectUris), publicClient: false, secret: clientSecret },
      ],
    });
  }

  /** Adds a signing key, and withdraws the earlier one. */
  async rotateKeys(): Promise<void> {
    const type = 'org.keycloak.keys.KeyProvider';
    const providers = (await (await this.manage('GET', `/shop/components?type=${type}`)).json()) as {
      id: string;
      providerId: string;
    }[];
    const config = { priority: ['200'] };
    await this.manage('POST', '/shop/components', {
      name: 'rotated',
      providerId: 'rsa-generated',
      providerType: type,
      config,
    });
    for (const { id, providerId } of providers)
      if (providerId === 'rsa-generated') await this.manage('DELETE', `/shop/components/${id}`);
  }

  stop(): Promise<void> {
    return this.programs.endAll();
  }

  private async manage(method: string, route: string, body?: object): Promise<Response> {
    const headers = { authorization: `Bearer ${await this.adminToken()}`, 'content-type': 'application/json' };
    const response = await fetch(`http://${this.host}/admin/realms${route}`, {
      method,
      headers,
      body: JSON.stringify(body),
    });
    if (!response.ok) throw new Error(`${method} ${route}: ${response.status} ${await response.text()}`);
    return response;
  }

  private async adminToken(): Promise<string> {
    const body = new URLSearchParams({ grant_type: 'password', client_id: 'admin-cli', ...admin });
    const response = await fetch(`http://${this.host}/realms/master/protocol/openid-connect/token`, {
      method: 'POST',
      body,
    });
    if (!response.ok) throw new Error(`Keycloak returned HTTP ${response.status}`);
    return ((await response.json()) as { access_token: string }).access_token;
  }
}
