import { Argument, type Command, Option } from 'commander';
import { consumerOf, consumerVariable } from '../../client/consumer.js';
import type { InstanceData } from '../../client/index.js';
import { callCommand, callSettings, eventText } from '../call.js';
import { addCheckOptions } from '../check-options.js';
import { connect } from '../connect/connect.js';
import { ProgramExit } from '../exit-codes.js';
import { addInstanceOptions, type InstanceOptions, instanceData } from '../instance-options.js';
import { duration, port, shortServiceName } from '../parse.js';
import { RenamedOption } from '../renamed-option.js';
import { inheritedCredentials } from '../run/inherited.js';
import { freePort, ownAddress } from '../run/own-address.js';
import { Program } from '../run/program.js';
import { killAfterMs, type RunEvent, runRegistered } from '../run/runner.js';
import { Signals } from '../run/signals.js';
import { startChecks } from '../run/start-check.js';
import { tellCluster } from '../session.js';
import type { Terminal } from '../terminal.js';

interface Options extends InstanceOptions {
  readonly service: { readonly namespace?: string; readonly service: string };
  readonly namespace: string;
  readonly port: number | 'auto';
  readonly address?: string;
  readonly ttl: number;
  readonly startWithin?: number;
  readonly drainWait: number;
}

export function runCommand(terminal: Terminal): Command {
  const basics = callCommand('run', 'run a program in any language as an instance of a service')
    .addArgument(new Argument('<program...>', 'the program and its arguments'))
    .requiredOption('--service <name>', 'service that it is an instance of: name, or namespace/name', shortServiceName)
    .addOption(new Option('--namespace <name>', 'namespace of the service').env('QUORATE_NAMESPACE').default('default'))
    .requiredOption('--port <port>', 'port that it listens on; auto finds a free one', portOrAuto)
    .option('--address <host>', 'host that consumers call (default: the address that leads to the cluster)')
    .option('--id <id>', 'id of the instance (default: made of address and port)');
  const command = addInstanceOptions(basics)
    .addOption(duringOption('--ttl <duration>', 'how long it stays registered without a sign of life', 10_000, '10s'))
    .addOption(
      new RenamedOption(
        '--startup-timeout <duration>',
        '--start-within',
        'stop the program if it is not ready within this time (default: no limit)',
      ).argParser(duration),
    )
    .addOption(duringOption('--drain-wait <duration>', 'how long consumers may take to let go of it', 15_000, '15s'));
  return addCheckOptions(
    command,
    'how to see whether it works, before it is registered and from then on by the cluster',
  )
    .passThroughOptions()
    .addHelpText(
      'after',
      `
The program finds its port in PORT, the members in QUORATE_ENDPOINTS and its name in QUORATE_INSTANCE. It is registered
when its checks pass; without --check, when its port can be connected to. On SIGTERM or Ctrl-C the instance is drained
(consumers stop calling it, and say so) and deregistered, and only then the program gets the signal; a second signal
does not wait for that. From then on all signals are the program's, as others are from the beginning. What it has
started and leaves behind when it was told to end gets the signal, too. The exit code is the program's, or 128 and the number of the signal that
ended it. What quorate itself has to say goes to standard error.

Releases of configuration choose the program by its name, zone, version and metadata, which it gets in QUORATE_CONSUMER.

Where users are on it needs the grant "service register". The program inherits the token, or the user and password, in
QUORATE_TOKEN_FILE and the like, unless the secret was typed or piped.

In a container it needs an init, and time for consumers to let go: docker run --init --stop-timeout 30

Examples:
  quorate run --service compute --port 5000 -- node server.js
  quorate run --service prod/web --port 8080 --check http/ready --zone eu-1 -- ./web --verbose
  quorate run --service prod/rpc --port auto --check grpc -- python3 server.py`,
    )
    .action(([file = '', ...arguments_]: string[], options: Options, self: Command) =>
      run(file, arguments_, options, self, terminal),
    );
}

async function run(file: string, arguments_: string[], options: Options, self: Command, terminal: Terminal) {
  const settings = callSettings(self, terminal);
  const { endpoints, tls, tlsEnvironment, format } = settings;
  const instance = await describe(options, endpoints);
  const { namespace, service, id } = instance;
  const name = `${namespace}/${service}/${id}`;
  const say = (event: RunEvent, sentence: string) =>
    terminal.complain(format ? eventText(format, { event, instance: name, text: sentence }) : `${name}: ${sentence}`);
  if (process.pid === 1)
    say(
      'trouble',
      'this is process 1 of a container and cannot clear away processes that the program leaves behind: start the container with an init (docker run --init)',
    );
  const client = connect(settings);
  void tellCluster(client, settings, terminal);
  // Before the program is there: a signal in between would leave it behind.
  let program: Program | undefined;
  const signals = new Signals((signal) => program?.signal(signal));
  try {
    program = new Program(file, arguments_, {
      ...terminal.environment,
      PORT: String(instance.port),
      QUORATE_ENDPOINTS: endpoints.map((endpoint) => (tls ? `https://${endpoint}` : endpoint)).join(','),
      ...tlsEnvironment,
      ...inheritedCredentials(settings, terminal.environment),
      QUORATE_INSTANCE: name,
      [consumerVariable]: JSON.stringify(consumerOf(instance)),
    });
    const code = await runRegistered(program, signals, {
      client,
      instance,
      startChecks: startChecks(instance),
      ttlMs: options.ttl,
      startWithinMs: options.startWithin,
      drainMs: options.drainWait,
      say,
    });
    throw new ProgramExit(code);
  } finally {
    await program?.stop(killAfterMs);
    signals.close();
    await client.close();
  }
}

async function describe(options: Options, endpoints: readonly string[]): Promise<InstanceData & { id: string }> {
  const { namespace = options.namespace, service } = options.service;
  const host = options.address ?? (await ownAddress(endpoints));
  const port = options.port === 'auto' ? await freePort(host) : options.port;
  return instanceData({ namespace, service }, { host, port }, options);
}

/** `compute`, or `prod/compute`. */

function portOrAuto(text: string): number | 'auto' {
  return text === 'auto' ? text : port(text);
}

function duringOption(flags: string, description: string, defaultMs: number, shown: string): Option {
  return new Option(flags, description).argParser(duration).default(defaultMs, shown);
}
