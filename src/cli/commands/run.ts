import { Argument, type Command, InvalidArgumentError, Option } from 'commander';
import { warnIfOrphansLeak } from '../../base/system/orphans.js';
import { consumerOf, consumerVariable } from '../../client/config/consumer.js';
import type { InstanceData } from '../../client/index.js';
import { QuorateClient } from '../../client/quorate-client.js';
import type { Registration } from '../../client/registry/registration.js';
import { checkLabel } from '../../core/model/validate.js';
import { Configuration } from '../../programs/run/configuration.js';
import {
  addConfigurationOptions,
  type ConfigurationOptions,
  checkConfigurationOptions,
} from '../../programs/run/configuration-options.js';
import { inheritedCredentials } from '../../programs/run/inherited.js';
import { jobStartupMs, runJob } from '../../programs/run/job.js';
import { advertisedAddress, freePort } from '../../programs/run/own-address.js';
import { Program, shellExitCode } from '../../programs/run/program.js';
import { ProgramToken } from '../../programs/run/program-token.js';
import { Reloader } from '../../programs/run/reloader.js';
import { type RunEvent, type RunOptions, runRegistered } from '../../programs/run/runner.js';
import { parseSignal, Signals } from '../../programs/run/signals.js';
import { startChecks } from '../../programs/run/start-check.js';
import { Supervisor } from '../../programs/run/supervisor.js';
import { jwtOf } from '../../terminal/auth/derived-token.js';
import { callCommand, callSettings, eventText } from '../../terminal/call.js';
import { openConnection } from '../../terminal/connect/connect.js';
import { withoutConnectionVariables } from '../../terminal/contexts/selection.js';
import { CommandError, CommandExit, ProgramExit } from '../../terminal/exit-codes.js';
import { duration, port, shortServiceName } from '../../terminal/parse.js';
import { announceCluster } from '../../terminal/session.js';
import type { Terminal } from '../../terminal/terminal.js';
import { addCheckOptions } from '../check-options.js';
import { addInstanceOptions, type InstanceOptions, instanceData } from '../instance-options.js';
import { XdsRelay } from '../xds/relay.js';

interface Options extends InstanceOptions, ConfigurationOptions {
  readonly service?: { readonly namespace?: string; readonly service: string };
  readonly namespace: string;
  readonly port?: number | 'auto';
  readonly address?: string;
  readonly ttl: number;
  readonly startupTimeout?: number;
  readonly drainWait?: number;
  readonly stopSignal?: NodeJS.Signals;
  readonly stopTimeout: number;
}

const instanceOnly = [
  ...['service', 'port', 'address', 'id', 'portName', 'weight', 'ttl', 'drainWait', 'check'],
  ...['reload', 'reloadSignal', 'restart'],
];

export function runCommand(terminal: Terminal): Command {
  const basics = callCommand(
    'run',
    'run any program as a service instance, with registration, health checks and graceful shutdown',
  )
    .addArgument(new Argument('<program...>', 'the program and its arguments'))
    .option('--service <name>', 'service to register with: name, or namespace/name', shortServiceName)
    .addOption(new Option('--namespace <name>', 'namespace of the service').env('QUORATE_NAMESPACE').default('default'))
    .option('--port <port>', 'port that the program listens on, or auto to pick a free port', portOrAuto)
    .addOption(
      new Option('--job <name>', 'run the program once under this consumer name, in place of --service and --port')
        .argParser(jobName)
        .conflicts(instanceOnly),
    )
    .option('--address <host>', 'host to advertise to consumers (default: the local address used to reach the cluster)')
    .option('--id <id>', 'instance ID (default: derived from the address and port)')
    .option('--xds', 'let the program dial xds:///service.namespace with gRPC');
  const command = addInstanceOptions(basics)
    .addOption(
      durationOption('--ttl <duration>', 'how long the instance stays registered without a heartbeat', 10_000, '10s'),
    )
    .option(
      '--startup-timeout <duration>',
      'stop the program if it is not ready within this time (default: no limit)',
      duration,
    )
    .option(
      '--drain-wait <duration>',
      'the longest wait on shutdown for consumers to stop sending requests (default: 15s, or as long as their caches last)',
      duration,
    )
    .option(
      '--stop-signal <signal>',
      'signal that stops the program gracefully, such as QUIT for nginx (default: TERM, or INT after Ctrl-C)',
      stopSignal,
    )
    .addOption(
      durationOption(
        '--stop-timeout <duration>',
        'how long the program has to finish its requests before a restart, and its child processes at shutdown',
        60_000,
        '1m',
      ),
    );
  addCheckOptions(command, 'health check to pass before registration, which the cluster then keeps running');
  return addConfigurationOptions(command)
    .passThroughOptions()
    .addHelpText(
      'after',
      `
The program receives its port in PORT, the cluster endpoints in QUORATE_ENDPOINTS, its instance name in
QUORATE_INSTANCE and its address in QUORATE_INSTANCE_ADDRESS. It is registered once its health checks pass or,
without --check, once its port accepts connections.

On SIGTERM or Ctrl-C, the instance is first drained (consumers confirm that they have stopped calling it) and
deregistered. Only then does the program receive the signal. A second signal skips the wait. All later signals,
and all other kinds of signal, are forwarded immediately. Processes that the program leaves behind receive the
signal too, and are killed after --stop-timeout. The exit code is the program's, or 128 plus the number of the
signal that ended it. Quorate's own messages go to standard error. Under systemd, set KillMode=mixed, so that only
this command receives SIGTERM. With --stop-signal, the program receives that signal instead, also for a restart,
and this command treats it like SIGTERM.

Canary releases select the program by its name, zone, version and metadata, which it receives in
QUORATE_CONSUMER.

With --xds, GRPC_XDS_BOOTSTRAP names a bootstrap file with the instance's name, zone and token. It points to a
loopback port, which this command relays to the members with failover and TLS. See docs/guides/xds.md.

With --sync or --env, the program starts once its configuration is valid, or from the last good files if the
cluster is unreachable. With --sync, each change restarts the program, unless you pass --reload, --reload-signal
or --no-restart. A service's instances take turns. A change that fails --sync-check, the reload or the restart is
undone and reported as rejected, which rolls back a canary release. See docs/guides/files.md.

With --job, the program is a cron job or a script. It keeps the configuration that it starts with, and waits up to
30s for it. A canary release tries a run, and any exit code but 0 counts against it. See docs/guides/jobs.md.

With authentication enabled, this command requires the "service register" permission. The program inherits the
token, or the user and password, through QUORATE_TOKEN_FILE and related variables, unless the secret was typed
or piped. In place of a JWT, it gets an ordinary token that lasts for as long as the JWT is replaced.

In a container, use an init process and allow time for draining: docker run --init --stop-timeout 30

Examples:
  quorate run --service compute --port 5000 -- node server.js
  quorate run --service prod/web --port 8080 --check http/ready --zone eu-1 -- ./web --verbose
  quorate run --service prod/rpc --port auto --check grpc -- python3 server.py
  quorate run --service prod/web --port 8080 --sync prod/web --sync-dir conf --reload-signal HUP -- ./web
  quorate run --service prod/api --port auto --env prod/api/app.env --expand --restart -- node api.js
  quorate run --job report --env prod/report/app.env --expand -- ./report`,
    )
    .action(([file = '', ...arguments_]: string[], options: Options, self: Command) =>
      run(file, arguments_, options, self, terminal),
    );
}

async function run(file: string, arguments_: string[], options: Options, self: Command, terminal: Terminal) {
  checkConfigurationOptions(options);
  if (options.stopSignal && options.stopSignal === options.reloadSignal)
    throw new CommandError('--stop-signal and --reload-signal must differ', CommandExit.USAGE);
  const settings = callSettings(self, terminal);
  const { endpoints, tls, tlsEnvironment, format } = settings;
  const { job, zone, version, meta: labels } = options;
  const instance = job === undefined ? await describe(options, endpoints) : undefined;
  const name = instance ? `${instance.namespace}/${instance.service}/${instance.id}` : job;
  const report = (event: RunEvent, message: string) =>
    terminal.writeError(format ? eventText(format, { event, instance: name, text: message }) : `${name}: ${message}`);
  warnIfOrphansLeak((message) => report('trouble', message));
  const consumer = instance ? consumerOf(instance) : { name, zone, version, labels };
  const connection = openConnection({ ...settings, consumer: options.sync || options.env ? consumer : false });
  const client = new QuorateClient(connection);
  const configuration = new Configuration(connection, options, [file, ...arguments_], terminal.environment, report);
  void announceCluster(client, settings, terminal);
  // Install the signal handlers before starting the program, or a signal in between would orphan it.
  let program: Supervisor | undefined;
  const signals = new Signals((signal) => program?.signal(signal), options.stopSignal);
  const onTrouble = (message: string) => report('trouble', message);
  const jwt = jwtOf(settings);
  const token = jwt && new ProgramToken(client, jwt);
  const relay = options.xds ? new XdsRelay(settings, onTrouble) : undefined;
  let credentials = inheritedCredentials(settings, terminal.environment);
  let xdsVariables: NodeJS.ProcessEnv | undefined;
  const start = () => new Program(file, arguments_, variables(), options.stopTimeout, options.stopSignal);
  const variables = (): NodeJS.ProcessEnv => ({
    // The program gets this command's cluster and credentials below, and must not mix them with others.
    ...withoutConnectionVariables(terminal.environment),
    ...configuration.variables(),
    ...(instance && {
      PORT: String(instance.port),
      QUORATE_INSTANCE: name,
      QUORATE_INSTANCE_ADDRESS: instance.address,
    }),
    QUORATE_ENDPOINTS: endpoints.map((endpoint) => (tls ? `https://${endpoint}` : endpoint)).join(','),
    ...tlsEnvironment,
    ...credentials,
    ...xdsVariables,
    [consumerVariable]: JSON.stringify(consumer),
  });
  const runOptions: RunOptions | undefined = instance && {
    client,
    instance,
    startChecks: startChecks(instance),
    ttlMs: options.ttl,
    startupTimeoutMs: options.startupTimeout,
    drainMs: options.drainWait,
    report,
  };
  const ending = new AbortController();
  const end = (reason = 'the program did not start') => {
    ending.abort();
    void configuration.stopFollowing(
      signals.ended.aborted ? { cause: instance ? 'orderly' : 'unknown' } : { cause: 'crash', reason },
    );
  };
  signals.ended.addEventListener('abort', () => end());
  try {
    if (token) credentials = await token.start(credentials, onTrouble);
    const id = instance ? `${instance.service}.${instance.namespace}:${instance.id}` : String(job);
    xdsVariables = await relay?.start({ id, zone: instance?.zone ?? zone }, token?.secret);
    await configuration.load(signals.ended, options.startupTimeout ?? (instance ? undefined : jobStartupMs));
    if (signals.ended.aborted) throw new ProgramExit(shellExitCode(null, signals.terminationSignal ?? null));
    program = new Supervisor(start, signals.ended);
    if (!runOptions) throw new ProgramExit(await runJob(program, signals, configuration));
    program.exited.then(
      (code) => end(`the program exited with status ${code}`),
      () => end(),
    );
    const reloader = new Reloader(program, runOptions, options.reloadTimeout, ending.signal);
    configuration.reloader = reloader;
    const onRegistered = (registration: Registration) => {
      reloader.onRegistered(registration);
    };
    throw new ProgramExit(await runRegistered(program, signals, { ...runOptions, onRegistered }));
  } finally {
    end();
    await program?.stop();
    await configuration.close();
    await relay?.close();
    await token?.close();
    signals.close();
    await client.close();
  }
}

async function describe(options: Options, endpoints: readonly string[]): Promise<InstanceData & { id: string }> {
  if (!options.service || options.port === undefined) {
    const flag = options.service ? '--port <port>' : '--service <name>';
    throw new CommandError(
      `required option '${flag}' not specified; for a cron job or a script, use --job`,
      CommandExit.USAGE,
    );
  }
  const { namespace = options.namespace, service } = options.service;
  const host = await advertisedAddress(options.address, endpoints);
  const port = options.port === 'auto' ? await freePort(host) : options.port;
  return instanceData({ namespace, service }, { host, port }, options);
}

function jobName(text: string): string {
  if (text.trim() === '') throw new InvalidArgumentError('Expected a name that is the same for every run.');
  checkLabel(text, '--job');
  return text;
}

function portOrAuto(text: string): number | 'auto' {
  return text === 'auto' ? text : port(text);
}

function stopSignal(text: string): NodeJS.Signals {
  const signal = parseSignal(text);
  if (!signal) throw new InvalidArgumentError('Expected a signal that the program can handle, such as QUIT or INT.');
  return signal;
}

function durationOption(flags: string, description: string, defaultMs: number, shown: string): Option {
  return new Option(flags, description).argParser(duration).default(defaultMs, shown);
}
