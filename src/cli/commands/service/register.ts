import { Argument, type Command, Option } from 'commander';
import type { Address } from '../../../base/settings/address.js';
import { formatDuration } from '../../../base/text/duration.js';
import type { InstanceStatus } from '../../../client/registry/instance.js';
import type { RegistrationState } from '../../../client/registry/registration.js';
import { advertisedAddress } from '../../../programs/run/own-address.js';
import { aborted } from '../../../programs/run/signals.js';
import { callCommand } from '../../../terminal/call.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { notDeregisteredText } from '../../../terminal/output/not-deregistered.js';
import { duration, instanceAddress, type ServiceName, serviceName } from '../../../terminal/parse.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { addCheckOptions } from '../../check-options.js';
import { addInstanceOptions, type InstanceOptions, instanceData } from '../../instance-options.js';
import { type ConfirmOptions, Risks, yesOption } from '../../risks.js';
import { status } from './selector-options.js';

interface RegisterOptions extends InstanceOptions, ConfirmOptions {
  readonly ttl: number;
  readonly status?: InstanceStatus;
  readonly detach?: boolean;
}

export function registerCommand(terminal: Terminal): Command {
  const basics = callCommand('register', 'register an instance and keep it registered until Ctrl-C')
    .addArgument(new Argument('<service>', 'service name (namespace/service)').argParser(serviceName))
    .addArgument(new Argument('<address>', 'host:port to advertise to consumers').argParser(instanceAddress))
    .option('--id <id>', 'instance ID (default: derived from the host and port)')
    .addOption(
      new Option('--ttl <duration>', 'how long the instance stays registered without a heartbeat')
        .argParser(duration)
        .default(10_000, '10s'),
    );
  const command = addInstanceOptions(basics)
    .addOption(yesOption())
    .option('--status <status>', 'initial status: UP, DRAINING, DOWN or STARTING (default: UP)', status)
    .option('--detach', 'register and exit; the instance expires after the TTL');
  return addCheckOptions(command, 'health check for the cluster to run')
    .addHelpText(
      'after',
      `
Examples:
  quorate service register prod/compute 10.0.0.5:8080
  quorate service register prod/compute 10.0.0.5:8080 --id i1 --zone eu-1 --meta lane=blue
  quorate service register prod/web 10.0.0.6:80 --port-name http --port-name metrics=9090
  quorate service register prod/batch 10.0.0.7:9000 --ttl 1h --detach`,
    )
    .action((name: ServiceName, at: Address, options: RegisterOptions, self: Command) =>
      withClient(self, terminal, async (session) => {
        const { client, format, printResult } = session;
        const host = await advertisedAddress(at.host, session.connection.endpoints.origin.endpoints ?? []);
        const instance = {
          ...instanceData(name, { ...at, host }, options),
          ...(options.status === undefined ? {} : { status: options.status }),
        };
        const risks = new Risks(session, terminal);
        await risks.checkNamespaces([name.namespace]);
        await risks.confirm('Register it anyway?', options);
        const { id } = instance;
        const full = `${name.namespace}/${name.service}/${id}`;
        const ttlMs = options.ttl;
        if (options.detach) {
          const { lease } = await client.registry.grant(instance, { ttlMs });
          return printResult(
            { ...name, id, lease, ttlMs },
            () => `${full}: registered for ${formatDuration(ttlMs)} (lease ${lease})`,
          );
        }
        // Listen for Ctrl-C before registering, so that an interrupt during registration also deregisters.
        const interrupted = terminal.interrupted();
        const replaced = new AbortController();
        const onReplaced = () => replaced.abort();
        const onStateChange = (state: RegistrationState) => {
          if (state === 'lost') terminal.writeError(`${full}: the registration was lost; registering again`);
          if (state === 'reregistered') terminal.writeError(`${full}: registered again`);
        };
        const onError = ({ message }: Error) =>
          terminal.writeError(`${full}: cannot keep the registration; retrying: ${message}`);
        const registration = await client.registry.register(instance, { ttlMs, onReplaced, onStateChange, onError });
        const { lease } = registration;
        printResult({ ...name, id, lease, ttlMs }, () => `${full}: registered until Ctrl-C (lease ${lease})`);
        await aborted(AbortSignal.any([interrupted, replaced.signal]));
        if (registration.replaced)
          throw new CommandError(`${full}: replaced by a newer registration with the same ID`, CommandExit.FAILED);
        await registration.close();
        if (registration.closeError) terminal.writeError(`${full}: ${notDeregisteredText(registration.closeError)}`);
        else if (!format) terminal.write(`${full}: deregistered\n`);
      }),
    );
}
