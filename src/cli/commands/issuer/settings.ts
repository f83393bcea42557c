/** The commands that add, change and remove an issuer. */

import { readFileSync } from 'node:fs';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { errorMessage } from '../../../base/thrown.js';
import type { GroupMapping, Issuer, IssuerOptions, QuorateClient } from '../../../client/index.js';
import { reportingLosses } from '../../../terminal/auth/access.js';
import { secretFrom } from '../../../terminal/auth/prompts.js';
import { CommandError, usage } from '../../../terminal/exit-codes.js';
import { escapeControls } from '../../../terminal/output/table.js';
import { duration, filePath, list } from '../../../terminal/parse.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { type KeepOptions, keepOption, printWithRemains } from '../../remains/take-away.js';
import { issuerCommand } from './issuer-command.js';
import { detailsText } from './list.js';

interface Options {
  readonly audience?: string;
  readonly inCluster?: boolean;
  readonly jwksFile?: string;
  readonly caFile?: string;
  readonly maxLifetime?: number;
  readonly clientId?: string;
  readonly clientSecretFile?: string;
  readonly scopes?: string[];
  readonly groupsClaim?: string;
  readonly map?: GroupMapping[];
  readonly addMap?: GroupMapping[];
  readonly removeMap?: GroupMapping[];
  readonly sessionLifetime?: number;
  readonly disableDeviceFlow?: boolean;
  readonly unset?: string[];
}

/** The value that restores each setting's default, by the name that --unset takes. */
const defaults: Readonly<Record<string, IssuerOptions>> = {
  audience: { audience: '' },
  'in-cluster': { inCluster: false },
  jwks: { jwks: '' },
  ca: { ca: '' },
  'max-lifetime': { maxLifetimeMs: 0 },
  'client-id': { clientId: '' },
  'client-secret': { clientSecret: '' },
  scopes: { scopes: [] },
  'groups-claim': { groupsClaim: '' },
  map: { groupMap: [] },
  'session-lifetime': { sessionLifetimeMs: 0 },
  'disable-device-flow': { disableDeviceFlow: false },
};

export function addCommand(terminal: Terminal): Command {
  const help = `
Workloads need --audience and a rule ("quorate token create --issuer"). Single
sign-on needs --client-id and --map. Members find the issuer's keys through
OpenID Connect discovery, unless you specify --in-cluster or --jwks-file.

Examples:
  quorate issuer add k8s https://kubernetes.default.svc.cluster.local --audience quorate-eu --in-cluster
  quorate issuer add github https://token.actions.githubusercontent.com --audience quorate-eu
  quorate issuer add corp https://sso.example.com/realms/shop --client-id quorate --map /web=web`;
  return withSettings(
    issuerCommand('add', 'add an issuer', help).argument('<url>', 'URL of the issuer, exactly as in its "iss" claim'),
  ).action(async (name: string, url: string, options: Options, self: Command) => {
    const settings = await settingsOf(options, terminal);
    await withClient(self, terminal, async ({ client, printResult }) => {
      const issuer = await withKeys(await client.issuers.create(name, url, settings), client, terminal);
      printResult(issuer, () => detailsText(issuer));
    });
  });
}

export function setCommand(terminal: Terminal): Command {
  const help = `
Settings that you do not specify keep their values. --map replaces the whole
group map; --add-map and --remove-map keep the rest of it. The URL cannot be
changed.

Examples:
  quorate issuer set k8s --max-lifetime 1h
  quorate issuer set corp --add-map /sales=web --session-lifetime 1h
  quorate issuer set corp --map /web=web --map /ops=root --unset client-secret`;
  return withSettings(issuerCommand('set', 'change the settings of an issuer', help))
    .addOption(mapEdit('--add-map <group=role>', 'add an entry to the group map (repeatable)'))
    .addOption(mapEdit('--remove-map <group=role>', 'remove an entry from the group map (repeatable)'))
    .option('--unset <list>', `restore the defaults of these settings: ${Object.keys(defaults).join(', ')}`, list)
    .action(async (name: string, options: Options, self: Command) => {
      const given = Object.entries(await settingsOf(options, terminal)).filter(([, value]) => value !== undefined);
      const unset = (options.unset ?? []).flatMap((setting) => Object.entries(defaultOf(setting)));
      const change: IssuerOptions = Object.fromEntries([...unset, ...given]);
      const editsMap = options.addMap !== undefined || options.removeMap !== undefined;
      if (Object.keys(change).length === 0 && !editsMap)
        throw usage('no setting was specified, such as --audience or --add-map');
      await withClient(self, terminal, async (session) => {
        const { client } = session;
        const groupMap = editsMap
          ? edited(change.groupMap ?? (await client.issuers.get(name)).groupMap, options)
          : change.groupMap;
        const { result: updated, subjects } = await reportingLosses(session, () =>
          client.issuers.update(name, { ...change, groupMap }),
        );
        const issuer = await withKeys(updated, client, terminal);
        // Most changes of an issuer take nothing away, so this command does not prompt.
        await printWithRemains(session, terminal, {
          subjects,
          result: issuer,
          text: () => detailsText(issuer),
          yes: true,
        });
      });
    });
}

export function removeCommand(terminal: Terminal): Command {
  const help = `
Everyone who authenticated through the issuer loses access at once.

Examples:
  quorate issuer remove k8s`;
  return issuerCommand('remove', 'remove an issuer, its rules and its users', help)
    .addOption(keepOption())
    .action((name: string, { yes }: KeepOptions, self: Command) =>
      withClient(self, terminal, async (session) => {
        const { subjects } = await reportingLosses(session, () => session.client.issuers.delete(name));
        const text = () => `removed issuer ${name}`;
        await printWithRemains(session, terminal, { subjects, result: { name }, text, yes });
      }),
    );
}

function withSettings(command: Command): Command {
  return command
    .option('--audience <audience>', 'the "aud" claim that the JWTs of workloads must have', notEmpty)
    .option('--in-cluster', "read the keys from the Kubernetes API server, with the members' service account")
    .option('--jwks-file <file>', 'use the keys of this JSON Web Key Set, and request none', filePath)
    .option('--ca-file <file>', 'trust only these CA certificates for requests to the issuer', filePath)
    .option('--max-lifetime <duration>', 'reject JWTs of workloads that last longer (default: 1d)', duration)
    .option('--client-id <id>', 'OAuth client for single sign-on', notEmpty)
    .option('--client-secret-file <file>', 'read the client secret from a file, or - for standard input', filePath)
    .option('--scopes <list>', 'scopes to request (default: openid,profile,email)', list)
    .option('--groups-claim <claim>', 'name or JSON Pointer of the claim with the groups (default: groups)', notEmpty)
    .option('--map <group=role>', 'give the members of a group a role (repeatable)', mapping)
    .option('--session-lifetime <duration>', 'how long a login lasts (default: 8h)', duration)
    .option('--disable-device-flow', 'reject "quorate login --device"');
}

async function settingsOf(options: Options, terminal: Terminal): Promise<IssuerOptions> {
  const { audience, inCluster, clientId, clientSecretFile, scopes, groupsClaim } = options;
  return {
    ...{ audience, inCluster, clientId, scopes, groupsClaim },
    jwks: textOf(options.jwksFile),
    ca: textOf(options.caFile),
    maxLifetimeMs: options.maxLifetime,
    clientSecret: clientSecretFile && (await secretFrom(clientSecretFile, terminal)).trim(),
    groupMap: options.map,
    sessionLifetimeMs: options.sessionLifetime,
    disableDeviceFlow: options.disableDeviceFlow,
  };
}

/** Waits for the keys, so that a wrong URL, CA or group map shows now instead of at the first login. */
async function withKeys({ name }: Issuer, client: QuorateClient, terminal: Terminal): Promise<Issuer> {
  const issuer = await client.issuers.test(name);
  if (issuer.error)
    terminal.writeError(
      escapeControls(`warning: issuer ${name} was saved, and members keep trying to get its keys: ${issuer.error}`),
    );
  if (issuer.clientId && issuer.groupMap.length === 0)
    terminal.writeError(
      `warning: nobody can log in until a group has a role: run "quorate issuer set ${name} --add-map GROUP=ROLE"`,
    );
  return issuer;
}

function textOf(file: string | undefined): string | undefined {
  if (file === undefined) return undefined;
  let text: string;
  try {
    text = readFileSync(file, 'utf8');
  } catch (error) {
    throw usage(`cannot read ${file}: ${errorMessage(error)}`);
  }
  if (text.trim() === '') throw usage(`${file} is empty`);
  return text;
}

function defaultOf(setting: string): IssuerOptions {
  const found = Object.hasOwn(defaults, setting) ? defaults[setting] : undefined;
  if (!found) throw usage(`--unset takes these settings: ${Object.keys(defaults).join(', ')}`);
  return found;
}

/** An empty value, such as from an unset shell variable, would restore the default. */
function notEmpty(text: string): string {
  if (text === '') throw new InvalidArgumentError('The value must not be empty.');
  return text;
}

function mapEdit(flags: string, description: string): Option {
  return new Option(flags, description).argParser(mapping).conflicts('map');
}

function edited(groupMap: readonly GroupMapping[], { addMap = [], removeMap = [] }: Options): GroupMapping[] {
  const isIn = (all: readonly GroupMapping[], { group, role }: GroupMapping) =>
    all.some((each) => each.group === group && each.role === role);
  const missing = removeMap.find((each) => !isIn(groupMap, each));
  if (missing) throw new CommandError(escapeControls(`the group map has no entry ${missing.group}=${missing.role}`));
  return [...groupMap.filter((each) => !isIn(removeMap, each)), ...addMap];
}

/** Splits at the last `=`, because a group may be an LDAP name such as `cn=web,ou=groups`. */
function mapping(text: string, previous: readonly GroupMapping[] = []): GroupMapping[] {
  const equals = text.lastIndexOf('=');
  if (equals < 1 || equals === text.length - 1) throw new InvalidArgumentError('Expected group=role.');
  return [...previous, { group: text.slice(0, equals), role: text.slice(equals + 1) }];
}
