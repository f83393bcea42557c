/** Runs Debian's ZooKeeper on free loopback ports. */
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { quickStart } from '../../support/java.js';
import { freePorts } from '../../support/ports.js';
import { Programs } from '../../support/programs.js';
import { until } from '../../support/until.js';
import { sendFourLetterWord } from './client.js';

export const zookeeperJar = '/usr/share/java/zookeeper.jar';
export const missingZooKeeper = existsSync(zookeeperJar)
  ? undefined
  : 'NOT TRIED WITH ZooKeeper: it is not installed (Debian: zookeeper)';
export const lightJava = [...quickStart, '-Xmx512m'];

const properties = ['-Dzookeeper.extendedTypesEnabled=true', '-Dznode.container.checkIntervalMs=3600000'];
const settings = [
  'initLimit=30',
  'syncLimit=10',
  'clientPortAddress=127.0.0.1',
  'maxClientCnxns=0',
  'admin.enableServer=false',
  'tickTime=2000',
];

export class RealZooKeeper {
  readonly pids: number[] = [];
  readonly endpoints: string[] = [];
  private readonly programs = new Programs();

  private constructor(private readonly directory: string) {}

  static async start(count: number, java: readonly string[] = lightJava): Promise<RealZooKeeper> {
    const real = new RealZooKeeper(await mkdtemp(path.join(tmpdir(), 'quorate-zookeeper-')));
    try {
      const ports = await freePorts(2 * count);
      const servers = ports.slice(count).map((port, at) => `server.${at + 1}=127.0.0.1:${port}:${ports[at]}`);
      for (let id = 1; id <= count; id++) await real.boot(id, count > 1 ? servers : [], java);
      for (const address of real.endpoints)
        await until(
          'ZooKeeper serves',
          async () => (await sendFourLetterWord(address, 'srvr').catch(String)).includes('Mode: '),
          180_000,
          200,
        );
      return real;
    } catch (error) {
      await real.stop();
      throw new Error(real.programs.output, { cause: error });
    }
  }

  async stop(): Promise<void> {
    await this.programs.endAll();
    await rm(this.directory, { recursive: true, force: true });
  }

  private async boot(id: number, servers: readonly string[], java: readonly string[]): Promise<void> {
    const [port] = await freePorts(1);
    const data = path.join(this.directory, String(id));
    await mkdir(data);
    await writeFile(path.join(data, 'myid'), String(id));
    await writeFile(`${data}.cfg`, [...settings, `dataDir=${data}`, `clientPort=${port}`, ...servers].join('\n'));
    const main = ['-cp', zookeeperJar, 'org.apache.zookeeper.server.quorum.QuorumPeerMain', `${data}.cfg`];
    this.pids.push(this.programs.start('java', [...java, ...properties, ...main]).pid ?? 0);
    this.endpoints.push(`127.0.0.1:${port}`);
  }
}
