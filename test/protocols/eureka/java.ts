/** Runs the Java programs. All use the data center MyOwn and know only the loopback addresses that they are given. */
import type { ChildProcess } from 'node:child_process';
import path from 'node:path';
import { buildProject, JavaPrograms, type Properties } from '../../support/java.js';

const example = path.join(import.meta.dirname, '../../../examples/eureka');
const tools = path.join(import.meta.dirname, 'java');
export const leaseSeconds = 10;

export class Java extends JavaPrograms {
  static async build(): Promise<void> {
    for (const project of [example, tools]) await buildProject(project);
  }

  /** Starts the example application as GREETER/h1:greeter:PORT. */
  greeter(port: number, urls: readonly string[]): Promise<ChildProcess> {
    return this.spring(example, 'example.Greeter', port, urls, {
      'eureka.instance.instance-id': `h1:greeter:${port}`,
      'eureka.instance.lease-renewal-interval-in-seconds': 2,
      'eureka.instance.lease-expiration-duration-in-seconds': leaseSeconds,
    });
  }

  server(port: number, peers: readonly string[]): Promise<ChildProcess> {
    return this.spring(tools, 'verify.Server', port, peers, {
      // Eureka treats a peer with its own host name as itself.
      'eureka.instance.hostname': 'localhost',
      'eureka.client.register-with-eureka': false,
      'eureka.client.fetch-registry': false,
      'eureka.server.use-read-only-response-cache': false,
      // The read-write cache can miss a change made while a list is generated, and would serve that list for three
      // minutes.
      'eureka.server.response-cache-auto-expiration-in-seconds': 1,
      'eureka.server.enable-self-preservation': false,
      'eureka.server.eviction-interval-timer-in-ms': 1_000,
      'eureka.server.peer-node-read-timeout-ms': 5_000,
    });
  }

  /** Starts Netflix's client as NETFLIX/n. `polls` returns its registry after each poll. */
  async netflix(urls: readonly string[]) {
    const program = this.run(tools, 'verify.NetflixClient', {
      'eureka.name': 'netflix',
      'eureka.instanceId': 'n',
      'eureka.vipAddress': 'netflix',
      'eureka.port': 1,
      'eureka.region': 'default',
      'eureka.shouldUseDns': false,
      'eureka.serviceUrl.default': urls.join(),
      'eureka.client.refresh.interval': 2,
      'eureka.lease.renewalInterval': 2,
      'eureka.lease.duration': leaseSeconds,
    });
    const polls = () => [...this.output.matchAll(/^knows (.*)\n/gm)].map(([, known = '']) => known.split(','));
    await this.untilUp(program, () => polls().length > 0);
    return { program, polls };
  }

  private async spring(project: string, main: string, port: number, urls: readonly string[], more: Properties) {
    const program = this.run(project, main, {
      'server.address': '127.0.0.1',
      'server.port': port,
      'spring.cloud.inetutils.ignored-interfaces': '.*',
      'eureka.instance.ip-address': '127.0.0.1',
      'eureka.client.service-url.defaultZone': urls.join(),
      ...more,
    });
    await this.untilUp(program, () =>
      fetch(`http://127.0.0.1:${port}/hello`).then(
        () => true,
        () => false,
      ),
    );
    return program;
  }
}
