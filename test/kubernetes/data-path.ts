/** The real kube-proxy and CoreDNS, which make this process's network namespace look like a pod's. */
import { Resolver } from 'node:dns/promises';
import { writeFileSync } from 'node:fs';
import { freePorts } from '../support/ports.js';
import { Programs } from '../support/programs.js';
import { kubernetesNamespace, node } from './objects.js';
import type { Site } from './site.js';

export class DataPath {
  readonly programs = new Programs();
  private nameServer = '';

  /** @param site A started site, which has checked that the network namespace is ours. kube-proxy changes its firewall. */
  async start({ desk }: Site): Promise<void> {
    const [port] = await freePorts(1);
    await desk.type('ip route add 10.96.0.0/24 dev eth0');
    const corefile = `cluster.local:${port} {
      bind 127.0.0.1
      kubernetes cluster.local {
        kubeconfig ${desk.file('kubeconfig')} tests
      }
    }`;
    writeFileSync(desk.file('Corefile'), corefile);
    this.nameServer = `127.0.0.1:${port}`;
    this.programs.start('coredns', ['-conf', 'Corefile'], { cwd: desk.directory });
    const flags = [
      ...['--kubeconfig=kubeconfig', '--proxy-mode=nftables', `--hostname-override=${node.name}`],
      // Some conntrack settings apply to the whole host. Zero leaves them alone.
      '--conntrack-max-per-core=0',
      '--conntrack-tcp-timeout-established=0',
      '--conntrack-tcp-timeout-close-wait=0',
    ];
    this.programs.start('kube-proxy', flags, { cwd: desk.directory });
  }

  /** Looks up a Service by its usual name. */
  resolve(service: string): Promise<string[]> {
    // After a few fast responses, c-ares ignores the timeout and allows as little as 250 ms. A new resolver does not.
    const resolver = new Resolver({ timeout: 10_000, tries: 1 });
    resolver.setServers([this.nameServer]);
    return resolver.resolve4(`${service}.${kubernetesNamespace}.svc.cluster.local`);
  }
}
