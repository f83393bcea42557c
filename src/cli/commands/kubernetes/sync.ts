import path from 'node:path';
import { type Command, InvalidArgumentError } from 'commander';
import { type Address, formatAddress, isLoopback, isNetwork, withoutBrackets } from '../../../base/settings/address.js';
import { isName } from '../../../core/model/validate.js';
import type { LogOptions } from '../../../member/log.js';
import { callCommand, callSettings } from '../../call.js';
import { usage } from '../../exit-codes.js';
import type { ApiServer } from '../../kubernetes/api.js';
import { logLevelOption } from '../../log-level-option.js';
import { address, filePath } from '../../parse.js';
import type { Terminal } from '../../terminal.js';

interface Options {
  readonly name: string;
  readonly namespace: ReadonlyMap<string, string>;
  readonly secrets?: boolean;
  readonly importNetwork?: readonly string[];
  readonly listen?: Address;
  readonly apiServer?: string;
  readonly apiCacert?: string;
  readonly apiTokenFile?: string;
  readonly logLevel: LogOptions['level'];
}

const serviceAccountDirectory = '/var/run/secrets/kubernetes.io/serviceaccount';
const dnsLabel = /^[a-z\d]([a-z\d-]{0,61}[a-z\d])?$/;

export function syncCommand(terminal: Terminal): Command {
  return callCommand('sync', 'export Services to the registry, and import services and documents into Kubernetes')
    .requiredOption('--name <name>', 'a name for the Kubernetes cluster, the same on all replicas', syncName)
    .requiredOption(
      '--namespace <name[=quorate]>',
      'a Kubernetes namespace, and its Quorate namespace if that differs; repeatable',
      namespacePair,
    )
    .option('--secrets', 'also fill labeled Secrets')
    .option('--import-network <cidr>', 'import only instances in this network; repeatable', network)
    .option('--listen <address>', 'host:port for /metrics, /livez and /readyz', address)
    .option('--api-server <url>', "the Kubernetes API server (default: the pod's own)", serverUrl)
    .option('--api-cacert <file>', "the API server's CA certificate", filePath)
    .option('--api-token-file <file>', 'a file with a bearer token for the API server', filePath)
    .addOption(logLevelOption())
    .addHelpText(
      'after',
      `
Objects opt in with a label. The pods of a Service with quorate/export=true become instances. A Service without a
selector and with quorate/import=true gets its endpoints from the registry. A ConfigMap or Secret with that label
and the annotation quorate/prefix is filled with documents. Problems appear as Events on the object.

Run two replicas; one is active. Stopping the sync changes nothing for 10 minutes, after which the exported
instances expire. See docs/guides/kubernetes.md.

Examples:
  quorate kubernetes sync --name eu1 --namespace prod
  quorate kubernetes sync --name dev --namespace default=dev --api-server http://127.0.0.1:8001`,
    )
    .action(async (options: Options, command: Command) => {
      const { name, namespace: namespaces, secrets: fillsSecrets, importNetwork: importNetworks, listen } = options;
      const cluster = callSettings(command, terminal);
      const apiServer = apiServerOf(options, terminal);
      // Loaded lazily to keep other commands fast.
      const { runSync } = await import('../../kubernetes/sync.js');
      const { createLog } = await import('../../../member/log.js');
      const log = createLog({ level: options.logLevel, format: 'auto', role: 'sync', name });
      const settings = { name, namespaces, cluster, apiServer, fillsSecrets, importNetworks, listen };
      await runSync(settings, log, terminal.interrupted()).finally(() => log.close());
    });
}

/** The pod's token goes only to the pod's own API server. */
function apiServerOf(
  { apiServer: url, apiCacert: caFile, apiTokenFile: tokenFile }: Options,
  terminal: Terminal,
): ApiServer {
  if (url !== undefined) {
    if (tokenFile && url.startsWith('http:') && !isLoopback(withoutBrackets(new URL(url).hostname)))
      throw usage('--api-token-file needs an https:// address for --api-server');
    return { url, caFile, tokenFile };
  }
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = terminal.environment;
  if (!host)
    throw usage('this is not a Kubernetes pod: specify --api-server, such as the address that "kubectl proxy" prints');
  return {
    url: `https://${formatAddress({ host, port: Number(port) || 443 })}`,
    caFile: caFile ?? path.join(serviceAccountDirectory, 'ca.crt'),
    tokenFile: tokenFile ?? path.join(serviceAccountDirectory, 'token'),
  };
}

function syncName(text: string): string {
  if (!dnsLabel.test(text))
    throw new InvalidArgumentError('Expected up to 63 lowercase letters, digits and hyphens, such as eu1.');
  return text;
}

function namespacePair(text: string, previous: ReadonlyMap<string, string> = new Map()): Map<string, string> {
  const [from = '', to = from, ...more] = text.split('=');
  if (!dnsLabel.test(from) || !isName(to) || more.length > 0)
    throw new InvalidArgumentError('Expected one namespace, such as prod, or a pair, such as default=prod.');
  // Pods of two namespaces may have the same name.
  if (previous.has(from) || [...previous.values()].includes(to))
    throw new InvalidArgumentError('Each namespace of either side can be named only once.');
  return new Map(previous).set(from, to);
}

function network(text: string, previous: readonly string[] = []): string[] {
  if (!isNetwork(text)) throw new InvalidArgumentError('Expected a network, such as 10.0.0.0/8.');
  return [...previous, text];
}

function serverUrl(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (!url || !['http:', 'https:'].includes(url.protocol) || url.username || url.search || url.hash)
    throw new InvalidArgumentError('Expected a URL, such as https://10.0.0.1:6443 or http://127.0.0.1:8001.');
  return url.href.replace(/\/+$/, '');
}
