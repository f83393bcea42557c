/** `quorate apply` of layered YAML files under a schema. The size is the number of files; a hundred share a layer. */
import path from 'node:path';
import { removeDirectory, temporaryDirectory } from '../../src/testing/cleanup.js';
import { runCli, save, yamlOf } from './commands.js';
import type { Figures, Group } from './group.js';
import { cpuMsWhenIdle, startMember } from './servers.js';

const filesPerLayer = 100;
const layerSections = 20;
const ownSections = 2;

const section = { type: 'object', required: ['host', 'port'], properties: { port: { type: 'integer' } } };
const schema = { type: 'object', properties: { mark: { type: 'string' } }, additionalProperties: section };

function writeDirectory(directory: string, namespace: string, size: number): void {
  const entries: string[] = [];
  for (let n = 0; n < size; n++) {
    const layer = `${namespace}/base/${Math.floor(n / filesPerLayer)}.yaml`;
    if (n % filesPerLayer === 0) save(path.join(directory, 'documents', layer), yamlOf(`base-${n}`, layerSections));
    save(path.join(directory, `documents/${namespace}/app/${n}.yaml`), yamlOf(`${namespace}-${n}`, ownSections));
    entries.push(`  ${namespace}/app/${n}.yaml: { layers: [${layer}] }\n`);
  }
  save(path.join(directory, 'schema.json'), JSON.stringify(schema));
  const head = `name: ${namespace}\nschemas:\n  ${namespace}/app/*: { file: schema.json }\ndocuments:\n`;
  save(path.join(directory, 'quorate.yaml'), head + entries.join(''));
}

async function callsOf(endpoint: string): Promise<number> {
  const page = await (await fetch(`http://${endpoint}/metrics`)).text();
  return [...page.matchAll(/^grpc_server_started_total\S* (\d+)$/gm)].reduce((sum, [, n]) => sum + Number(n), 0);
}

export const layeredApply: Group = {
  rows: ['apply-one-file', 'apply-first'],
  sizes: [100, 1_000],
  async prepare(checkout, size) {
    const member = await startMember({ checkout });
    const home = temporaryDirectory('bench-apply-');
    let round = 0;
    /** The directory that was applied last, by its namespace. */
    let namespace: string | undefined;
    const apply = async (name: string): Promise<Figures> => {
      const [calls, memberMs] = [await callsOf(member.client), await cpuMsWhenIdle(member.pid)];
      const { output, cpuMs } = await runCli(checkout, member.client, 'apply', path.join(home, name), '--yes');
      if (!output.includes('Applied')) throw new Error(`the apply has changed nothing: ${output}`);
      return {
        'CLI CPU, ms': cpuMs,
        'server CPU, ms': (await cpuMsWhenIdle(member.pid)) - memberMs,
        calls: (await callsOf(member.client)) - calls,
      };
    };
    const applyNew = () => {
      namespace = `team${++round}`;
      writeDirectory(path.join(home, namespace), namespace, size);
      return apply(namespace);
    };
    return {
      async measure(row) {
        if (row === 'apply-first') return applyNew();
        if (namespace === undefined) await applyNew();
        save(path.join(home, `${namespace}/documents/${namespace}/app/0.yaml`), yamlOf(`v${++round}`, ownSections));
        return apply(`${namespace}`);
      },
      async close() {
        await member.stop();
        await removeDirectory(home);
      },
    };
  },
};
