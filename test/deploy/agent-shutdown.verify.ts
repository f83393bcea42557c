/** The order in which systemd stops a member, the agent and the host's services. */
import { afterAll, expect, test } from 'vitest';
import { until } from '../support/until.js';
import { podman } from './podman.js';
import { hosts, Site } from './site.js';

const host = '10.0.0.2';
const site = new Site();
afterAll(() => site.remove());

/** Each service records whether the agent is still running when it is told to stop. */
const unit = (name: string, ordering: string) => `cat > /etc/systemd/system/${name}.service <<'END'
[Unit]
${ordering}
[Service]
ExecStart=/bin/sleep infinity
ExecStop=/bin/sh -c 'systemctl show --property MainPID quorate-agent > /root/${name}'
[Install]
WantedBy=multi-user.target
END`;

test("on a shutdown, the agent leaves before the host's services stop", async () => {
  const client = (await site.deploy()).client(hosts(1, 3));
  const token =
    await site.type(`quorate token create agent --grant 'node write web-1' --grant 'service register default/web' \\
    --out agent.token > /dev/null; cat agent.token`);
  await site.on(
    host,
    `${unit('web', '')}
    ${unit('worker', 'After=quorate-agent.service')}
    mkdir /etc/quorate/agent.d
    echo '{"service": {"name": "web", "port": 8080}}' > /etc/quorate/agent.d/web.json
    echo '${await site.type('cat certs/ca.crt')}' > /etc/quorate/ca.crt
    (umask 027; echo '${token.trim()}' > /etc/quorate/agent.token; chgrp quorate /etc/quorate/agent.token)
    echo 'QUORATE_ENDPOINTS=${host}:7101
    QUORATE_CACERT=/etc/quorate/ca.crt
    QUORATE_TOKEN_FILE=/etc/quorate/agent.token
    QUORATE_OPTIONS=--node web-1' > /etc/default/quorate-agent
    systemctl enable --now quorate-agent web worker
    systemctl restart quorate-agent`,
  );
  const isUp = async () =>
    (await client.registry.listInstances('default', 'web')).some(({ status }) => status === 'UP');
  const isBooted = () => site.on(host, 'systemctl is-system-running --wait || true');
  // The second shutdown follows a boot, at which an ordering cycle would have dropped a unit.
  for (let round = 0; round < 2; round++) {
    await until('the service is registered', isUp, 60_000, 250);
    await until('the host is up', async () => /running|degraded/.test(await isBooted()), 60_000, 250);
    await podman('stop', '--time=60', site.machines.nameOf(host));
    const wasUp = await isUp();
    await site.powerOn(host);
    expect(await site.on(host, 'cd /root; cat web worker; rm web worker')).toBe('MainPID=0\nMainPID=0\n');
    expect(wasUp).toBe(false);
  }
});
