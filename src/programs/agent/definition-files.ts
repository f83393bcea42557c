/** Reads Consul's service and check definition files, and turns them into registration requests. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { readJson } from '../../base/formats/json.js';
import { Malformed } from '../../base/formats/tree.js';
import { isObject, type JsonObject } from '../../base/json/json-object.js';
import { decodeTextFile } from '../../base/system/text-file.js';
import { errorMessage } from '../../base/thrown.js';
import type { CheckRecord } from '../../core/model/agent-record.js';
import {
  checkBody,
  checksOfService,
  serviceBody,
  serviceDefinition,
  standaloneCheck,
} from '../../foreign/consul/definitions.js';
import { decodeBody, folded, struct, text } from '../../foreign/consul/json-body.js';
import { timingOf } from '../../foreign/consul/network-check.js';
import type { ScriptCheck } from '../../probes/check.js';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import { type AgentSettings, type Ignore, readSettings } from './agent-settings.js';
import { reportUnusedKeys, validateKeys } from './definition-keys.js';
import { parseHcl } from './hcl.js';

export interface Definition {
  readonly file: string;
  readonly kind: 'service' | 'check';
  readonly id: string;
  /** The JSON for the agent API. It has no token and no script command. */
  readonly body: string;
  /** The token to register with. Defaults to the agent's credentials. */
  readonly token: string | undefined;
  readonly namespace: string | undefined;
  /** The ID of the service that a check belongs to. */
  readonly serviceId?: string | undefined;
  /** Whether a check in this definition deregisters its service after failing for too long. */
  readonly mayDeregister?: boolean;
  /** The service's tags, if it has `enable_tag_override`. */
  readonly overridableTags?: readonly string[] | undefined;
}

export interface Definitions {
  /** Services come first, because a check may belong to a service in another file. */
  readonly all: readonly Definition[];
  readonly checkIds: readonly string[];
  /** The only commands that the agent runs, by check ID. */
  readonly scripts: ReadonlyMap<string, ScriptCheck>;
  readonly settings: Readonly<AgentSettings>;
  /** The keys that have no effect, by file and reason. */
  readonly ignored: readonly { readonly file: string; readonly keys: readonly string[]; readonly reason: string }[];
}

const maxFileBytes = 4 * 1024 * 1024;
const scopeBody = struct({ Token: text, Namespace: text });

/**
 * Reads the *.json and *.hcl files in each directory, in the order of their names.
 * @throws CommandError naming the first invalid file
 */
export function readDefinitions(directories: readonly string[], allowsScripts: boolean): Definitions {
  const reader = new Reader(allowsScripts);
  for (const directory of directories) {
    const names = inFile(directory, () => readdirSync(directory)).filter((name) => /^[^.].*\.(json|hcl)$/i.test(name));
    for (const file of names.sort().map((name) => path.join(directory, name))) inFile(file, () => reader.read(file));
  }
  const { services, checks, checkFiles, scripts, ignored, settings } = reader;
  return {
    all: [...services.values(), ...checks],
    checkIds: [...checkFiles.keys()],
    scripts,
    ignored: [...ignored.values()],
    settings,
  };
}

function inFile<T>(file: string, step: () => T): T {
  try {
    return step();
  } catch (error) {
    const detail = error instanceof Malformed && error.detail ? `: ${error.detail}` : '';
    const reason = errorMessage(error).replace(/^Request decode failed: /, '');
    throw new CommandError(`${file}${reason.startsWith('is ') ? '' : ':'} ${reason}${detail}`, CommandExit.USAGE);
  }
}

class Reader {
  readonly services = new Map<string, Definition>();
  readonly checks: Definition[] = [];
  readonly checkFiles = new Map<string, string>();
  readonly scripts = new Map<string, ScriptCheck>();
  readonly ignored = new Map<string, { file: string; keys: string[]; reason: string }>();
  readonly settings: AgentSettings = {};

  constructor(private readonly allowsScripts: boolean) {}

  read(file: string): void {
    const stats = statSync(file);
    if (!stats.isFile()) return;
    if (stats.size > maxFileBytes) throw new Error(`is larger than ${maxFileBytes} bytes`);
    const content = unwrapBlocks(parse(file));
    if (!isObject(content)) throw new Error('is not an object with "service", "services", "check" or "checks"');
    for (const service of objectsAt(content, 'service', 'services')) this.addService(file, service);
    for (const check of objectsAt(content, 'check', 'checks')) this.addCheck(file, check);
    readSettings(without(content, 'service', 'services', 'check', 'checks'), this.settings, this.ignoreIn(file));
  }

  private ignoreIn(file: string): Ignore {
    return (key, reason) => {
      const entry = this.ignored.get(`${reason}\0${file}`) ?? { file, keys: [], reason };
      if (!entry.keys.includes(key)) entry.keys.push(key);
      this.ignored.set(`${reason}\0${file}`, entry);
    };
  }

  private addService(file: string, service: JsonObject): void {
    validateKeys('service', service);
    const given = objectsAt(service, 'check', 'checks').filter((check) => Object.keys(check).length > 0);
    const checks = given.map((check) => this.splitScript(check));
    // A single `ports` block is read as an object, but the API takes only a list.
    const ports = objectsAt(service, 'ports');
    const body = JSON.stringify({
      ...without(service, 'ports', 'check', 'checks', 'token', 'namespace'),
      ...(ports.length > 0 && { ports }),
      Checks: checks.map(({ check }) => check),
    });
    const decoded = decodeBody(body, serviceBody);
    const { agent } = serviceDefinition('', decoded);
    const other = this.services.get(agent.id);
    if (other) throw new Error(`the service ID "${agent.id}" is also defined in ${other.file}`);
    const records = checksOfService(agent, decoded, 0);
    if (records.length < checks.length) throw new Error(`two checks of the service "${agent.id}" have the same ID`);
    for (const [at, record] of records.entries()) this.noteCheck(file, record, checks[at]?.args);
    reportUnusedKeys('service', body, service, given, this.ignoreIn(file));
    const overridableTags = agent.enableTagOverride ? (agent.tags ?? []) : undefined;
    const definition = { file, id: agent.id, body, mayDeregister: records.some(mayDeregister), overridableTags };
    this.services.set(agent.id, { kind: 'service', ...definition, ...scopeOf(service) });
  }

  private addCheck(file: string, given: JsonObject): void {
    const { check, args } = this.splitScript(given);
    const { Name, ID, CheckID, ServiceID: serviceId } = decodeBody(JSON.stringify(check), checkBody);
    // Unlike the API, a file may omit the name.
    const body = JSON.stringify({ ...without(check, 'name'), Name: Name || ID || CheckID });
    const record = standaloneCheck(decodeBody(body, checkBody), 0);
    this.noteCheck(file, record, args);
    reportUnusedKeys('check', body, given, [], this.ignoreIn(file));
    const definition = { file, id: record.id, body, serviceId, mayDeregister: mayDeregister(record) };
    this.checks.push({ kind: 'check', ...definition, ...scopeOf(given) });
  }

  private noteCheck(file: string, { id, definition = {} }: CheckRecord, args: readonly string[] | undefined): void {
    const other = this.checkFiles.get(id);
    if (other !== undefined) throw new Error(`the check ID "${id}" is also defined in ${other}`);
    this.checkFiles.set(id, file);
    if (args) this.scripts.set(id, { ...timingOf(definition), kind: 'script', args });
  }

  /** Separates a script's command from its check, because the command never leaves this host. */
  private splitScript(given: JsonObject): { readonly check: JsonObject; readonly args?: readonly string[] } {
    const { Args, ScriptArgs, DockerContainerID } = decodeBody(JSON.stringify(given), checkBody);
    if (DockerContainerID) throw new Error('Docker checks are not supported: use args = ["docker", "exec", …]');
    if (Object.keys(given).some((key) => folded(key) === 'script'))
      throw new Error('"script" is not supported: specify the command as a list in "args"');
    validateKeys('check', given);
    const check = without(given, 'args', 'scriptargs', 'localscript', 'token', 'namespace');
    const args = Args?.length ? Args : ScriptArgs;
    if (!args?.length) return { check };
    if (!this.allowsScripts)
      throw new Error('script checks are disabled: start the agent with --enable-local-script-checks');
    if (args[0] === '' || args.some((arg) => arg.includes('\0')))
      throw new Error('"args" must start with a program and contain no NUL characters');
    return { check: { ...check, LocalScript: true }, args };
  }
}

function mayDeregister({ definition }: CheckRecord): boolean {
  return definition?.deregisterAfterMs !== undefined;
}

function parse(file: string): unknown {
  const { text: content, problem } = decodeTextFile(readFileSync(file));
  if (problem !== undefined) throw new Error(problem);
  if (content.trim() === '') return {};
  if (/\.hcl$/i.test(file) && !content.trimStart().startsWith('{')) return parseHcl(content);
  // This reports syntax errors with their line.
  readJson(content);
  return JSON.parse(content);
}

/** Tools that convert HCL to JSON write each block as a list of one object, which Consul reads as that object. */
function unwrapBlocks(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(unwrapBlocks);
  if (!isObject(value)) return value;
  const unwrap = (each: unknown) => (Array.isArray(each) && each.length === 1 && isObject(each[0]) ? each[0] : each);
  return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, unwrapBlocks(unwrap(each))]));
}

/** Returns the objects under these keys. Each key may hold one object or a list. */
function objectsAt(parent: JsonObject, ...keys: readonly string[]): readonly JsonObject[] {
  return Object.entries(parent)
    .filter(([key, value]) => keys.includes(folded(key)) && value !== null)
    .flatMap(([key, value]) =>
      [value].flat().map((each) => {
        if (!isObject(each)) throw new Error(`"${key}" must be an object or a list of objects`);
        return each;
      }),
    );
}

function without(object: JsonObject, ...keys: readonly string[]): JsonObject {
  return Object.fromEntries(Object.entries(object).filter(([key]) => !keys.includes(folded(key))));
}

function scopeOf(definition: JsonObject): Pick<Definition, 'token' | 'namespace'> {
  const { Token, Namespace } = decodeBody(JSON.stringify(definition), scopeBody);
  if (Token && !/^[!-~]+$/.test(Token)) throw new Error('"token" must be printable ASCII without spaces');
  return { token: Token || undefined, namespace: Namespace || undefined };
}
