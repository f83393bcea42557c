/** Reads the contexts file, which names clusters and their credentials. See docs/guides/contexts.md. */

import { existsSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { isObject } from '../../base/json/json-object.js';
import { parseJson, syntaxProblemIn } from '../../base/json/parse-json.js';
import { platform } from '../../base/system/platform.js';
import { decodeTextFile } from '../../base/system/text-file.js';
import { shellWord } from '../../base/text/shell-word.js';
import { errorMessage } from '../../base/thrown.js';
import { CommandError, CommandExit } from '../exit-codes.js';
import { endpoints, isContextName } from '../parse.js';
import type { Terminal } from '../terminal.js';

export const contextVariable = 'QUORATE_CONTEXT';
const fileVariable = 'QUORATE_CONTEXTS_FILE';

/** The settings that are paths. In the file, they may be relative to its directory. */
export const pathFields = ['cacert', 'cert', 'key', 'passwordFile', 'tokenFile'] as const;

/** A cluster and how to authenticate to it. The fields are named like the global options. */
export interface Context extends Partial<Readonly<Record<(typeof pathFields)[number] | 'user', string>>> {
  readonly endpoints: readonly string[];
  /** Takes the place of the user or token file, until `quorate logout`. */
  readonly login?: SavedLogin | undefined;
}

/** The result of `quorate login`. The session has a file of its own, because people share the contexts file. */
export interface SavedLogin {
  /** Names the session's file. It stays the same at the next login, so that running commands find the new session. */
  readonly id: string;
  readonly issuer: string;
  readonly user: string;
  readonly expiresAtMs: number;
}

export interface NamedContext extends Context {
  readonly name: string;
}

/** The file as it is stored. Unknown fields are preserved, because a newer version may have written them. */
export interface Contexts {
  readonly current?: string | undefined;
  readonly contexts: Readonly<Record<string, Context>>;
}

/** Returns undefined if the user has no home directory. */
export function contextsPath({ environment }: Terminal): string | undefined {
  const { [fileVariable]: file, XDG_CONFIG_HOME, APPDATA, HOME } = environment;
  if (file) return path.resolve(file);
  // A relative directory would let a repository that the user has cloned choose the cluster.
  const directory = [XDG_CONFIG_HOME, APPDATA, HOME && path.join(HOME, '.config')].find(
    (each) => each && path.isAbsolute(each),
  );
  return directory && path.join(directory, 'quorate', 'contexts.json');
}

export function requireContextsPath(terminal: Terminal): string {
  const file = contextsPath(terminal);
  if (file) return file;
  throw new CommandError(`there is no home directory for the contexts file: set ${fileVariable}`, CommandExit.USAGE);
}

export function sessionPath({ id }: Pick<SavedLogin, 'id'>, terminal: Terminal): string {
  return path.join(path.dirname(requireContextsPath(terminal)), 'sessions', id);
}

/** A missing file has no contexts. */
export function readContexts(terminal: Terminal): Contexts {
  const file = contextsPath(terminal);
  if (!file || !existsSync(file)) return { contexts: {} };
  try {
    const stats = statSync(file);
    if (platform.hasFileModes && stats.isFile() && stats.mode & 0o022)
      throw new Error(`other users could redirect your credentials: run chmod 600 ${shellWord(file)}`);
    return parseContexts(decodeTextFile(readFileSync(file)).text);
  } catch (error) {
    throw new CommandError(`cannot use the contexts file ${file}: ${errorMessage(error)}`, CommandExit.USAGE);
  }
}

/** Returns a context with absolute paths. */
export function contextIn(all: Contexts, name: string, terminal: Terminal): NamedContext {
  const context = storedContext(all, name);
  if (!context) throw contextNotFound(all, name);
  const directory = path.dirname(requireContextsPath(terminal));
  const paths = pathFields.flatMap((field) =>
    context[field] ? [[field, path.resolve(directory, context[field])]] : [],
  );
  return { ...context, ...Object.fromEntries(paths), name };
}

export function storedContext({ contexts }: Contexts, name: string): Context | undefined {
  return Object.hasOwn(contexts, name) ? contexts[name] : undefined;
}

export function contextNotFound({ contexts }: Contexts, name: string): CommandError {
  const names = Object.keys(contexts).sort().join(', ');
  const advice = names ? `the contexts are ${names}` : 'create it with "quorate context set"';
  return new CommandError(`context ${name} not found; ${advice}`, CommandExit.NOT_FOUND);
}

function parseContexts(text: string): Contexts {
  const parsed = parseJson(text.trim() || '{}');
  if (parsed === undefined) throw new Error(`it is not valid JSON at line ${syntaxProblemIn(text)?.line}`);
  if (!isObject(parsed)) throw new Error('it must contain a JSON object');
  const { current, contexts = {} } = parsed;
  if (current !== undefined && typeof current !== 'string') throw new Error('"current" must be a string');
  if (!isObject(contexts)) throw new Error('"contexts" must be an object');
  const checked = Object.entries(contexts).map(([name, context]) => [name, checkedContext(name, context)] as const);
  return { ...parsed, current: current || undefined, contexts: Object.fromEntries(checked) };
}

function checkedContext(name: string, context: unknown): Context {
  if (!isContextName(name)) throw new Error(`"${name}" is not a valid context name`);
  const list: unknown = isObject(context) && context.endpoints;
  if (!isObject(context) || !Array.isArray(list)) throw new Error(`context ${name} needs "endpoints", an array`);
  const wrong = [...pathFields, 'user'].find((field) => !['string', 'undefined'].includes(typeof context[field]));
  if (wrong) throw new Error(`"${wrong}" of context ${name} must be a string`);
  if (context.login !== undefined && !isSavedLogin(context.login))
    throw new Error(`"login" of context ${name} is not valid: remove it`);
  try {
    return { ...context, endpoints: endpoints(list.join()) };
  } catch (error) {
    throw new Error(`context ${name}: ${errorMessage(error)}`);
  }
}

function isSavedLogin(login: unknown): login is SavedLogin {
  if (!isObject(login) || typeof login.id !== 'string' || !/^[0-9a-f]{16}$/.test(login.id)) return false;
  return typeof login.issuer === 'string' && typeof login.user === 'string' && typeof login.expiresAtMs === 'number';
}
