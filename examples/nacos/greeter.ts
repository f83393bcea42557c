/** One running process of the Spring application. */

import { freePort, until } from 'quorate/testing';
import { hasEnded } from '../../test/compat/processes.js';
import type { Deployment } from '../../test/protocols/nacos/clients/deployment.js';
import { Program } from '../../test/protocols/nacos/clients/program.js';
import { spring } from '../../test/protocols/nacos/clients/toolchains.js';
import type { Properties } from '../../test/support/java.js';

export class Greeter extends Program {
  private constructor(
    readonly name: string,
    readonly port: number,
    home: string,
    { servers, login }: Deployment,
    more: Properties,
  ) {
    const properties = {
      // Processes on one host need different names, or they are a single consumer.
      'project.name': name,
      'server.port': port,
      'spring.cloud.nacos.server-addr': servers.join(),
      'spring.cloud.inetutils.ignored-interfaces': '.*',
      ...more,
    };
    const env = { SPRING_CLOUD_NACOS_USERNAME: login?.username, SPRING_CLOUD_NACOS_PASSWORD: login?.password };
    super(spring, { home, properties, env });
  }

  /** Resolves when the process serves HTTP requests. */
  static async start(deployment: Deployment, name: string, properties: Properties = {}): Promise<Greeter> {
    const port = await freePort();
    const greeter = deployment.run(name, (home) => new Greeter(name, port, home, deployment, properties));
    const isUp = () => {
      if (hasEnded(greeter.child)) throw new Error(`${name} has exited:\n${greeter.log()}`);
      return greeter.get('health').then(
        () => true,
        () => false,
      );
    };
    await until(`${name} has started`, isUp, 300_000, 200);
    return greeter;
  }

  /** Returns the response body, or the status of an error response. */
  async get(path: string): Promise<string> {
    const response = await fetch(`http://127.0.0.1:${this.port}/${path}`);
    const text = await response.text();
    return response.ok ? text.trim() : `HTTP ${response.status}`;
  }
}
