/** Decides whether a command uses a context, and which of its credentials. See docs/guides/contexts.md. */
import { type Credentials, credentialVariables } from '../../client/auth/credentials.js';
import { parseEndpoint, wantTls } from '../../client/connection/endpoint-list.js';
import { tlsVariables } from '../../client/connection/tls.js';
import { usage } from '../exit-codes.js';
import type { Terminal } from '../terminal.js';
import { contextIn, contextVariable, type NamedContext, readContexts } from './context-file.js';

/** The variables that describe how to connect to a cluster. */
export const connectionVariables = [
  'QUORATE_ENDPOINTS',
  ...Object.values(credentialVariables),
  ...Object.values(tlsVariables),
];

/** The global options that select a cluster. */
export interface ClusterFlags {
  readonly context?: string | undefined;
  readonly endpoints?: readonly string[] | undefined;
  readonly settings?: string | undefined;
}

/**
 * Returns undefined if the cluster is selected in another way. Nothing of any context applies then, so its credentials
 * cannot reach another cluster.
 */
export function selectedContext(flags: ClusterFlags, terminal: Terminal): NamedContext | undefined {
  if (flags.context !== undefined) {
    if (flags.settings !== undefined) throw usage('specify either --context or --settings, not both');
    return narrowed(contextIn(readContexts(terminal), flags.context, terminal), flags.endpoints);
  }
  if (flags.endpoints || flags.settings !== undefined) return undefined;
  const { QUORATE_ENDPOINTS, [contextVariable]: named } = terminal.environment;
  if (QUORATE_ENDPOINTS && named)
    throw usage(`both QUORATE_ENDPOINTS and ${contextVariable} are set: unset one, or use --context`);
  if (QUORATE_ENDPOINTS) return undefined;
  const all = readContexts(terminal);
  const name = named || all.current;
  return name === undefined ? undefined : contextIn(all, name, terminal);
}

/** With --context, --endpoints may only choose among the context's members. */
function narrowed(context: NamedContext, endpoints: readonly string[] | undefined): NamedContext {
  if (!endpoints) return context;
  const own = context.endpoints.map((each) => parseEndpoint(each));
  const addresses = endpoints.map((each) => parseEndpoint(each));
  const foreign = addresses.find((address) => !own.includes(address));
  if (foreign) throw usage(`${foreign} is not an endpoint of context ${context.name}: omit --context or --endpoints`);
  const scheme = wantTls([...context.endpoints, ...endpoints]) ? 'https://' : '';
  return { ...context, endpoints: addresses.map((address) => scheme + address) };
}

/** Hides the connection variables, which belong to another cluster than one that a flag names. */
export function withoutConnectionVariables(environment: Terminal['environment']): Terminal['environment'] {
  const hidden = [...connectionVariables, contextVariable];
  return Object.fromEntries(Object.entries(environment).filter(([name]) => !hidden.includes(name)));
}

/** Whether a command uses the context's saved login, which any other credential overrides. */
export function usesSavedLogin(flags: Credentials, environment: Terminal['environment'], { login }: NamedContext) {
  const others = [...Object.values(flags), ...Object.values(credentialVariables).map((name) => environment[name])];
  return login !== undefined && !others.some(Boolean);
}

/** Adds the context's credentials to those from flags, unless the flags or the environment name another identity. */
export function withContextCredentials(
  flags: Credentials,
  environment: Terminal['environment'],
  context: NamedContext,
): Credentials {
  const isSet = (field: keyof Credentials) => Boolean(environment[credentialVariables[field]]);
  if (flags.tokenFile || (flags.user && flags.user !== context.user)) return flags;
  if (isSet('user') || isSet('token') || isSet('tokenFile')) return flags;
  const { user, passwordFile, tokenFile } = context;
  const hasPassword = flags.passwordFile || isSet('password') || isSet('passwordFile');
  return hasPassword ? { ...flags, user } : { user, passwordFile, tokenFile };
}
