/**
 * A recipe is built from its guide's text. The only additions are the routes in `faults`, through which the drill makes
 * a process misbehave once it has loaded a bad value.
 */
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { packageFile } from '../../../src/base/package.js';
import type { Row } from '../drill.js';

export interface Place {
  readonly service: string;
  readonly id: string;
  readonly port: number;
}

export interface Recipe extends Row {
  readonly env?: NodeJS.ProcessEnv;
  /** The document's name after that of the service. */
  readonly suffix?: string;
  /** It registers a health check, which needs a longer step. */
  readonly hasCheck?: boolean;
  /** It responds with 503 at first, has a health check, and is restarted as soon as the other responds with 200. */
  readonly warmsUp?: boolean;
  /** The signal that stops it, and whether its child processes get that too. */
  readonly stop?: { readonly signal: NodeJS.Signals; readonly isForAll: boolean };
  /** It runs as process 1 of a PID namespace, as in a container without an init process. */
  readonly isProcess1?: boolean;
  /** It serves `faults/greeter.proto` instead of HTTP. */
  readonly isGrpc?: boolean;
  /** Returns the document that has this message. The default is JSON. */
  content?(message: string): string;
  /** Shell commands that each replace the application while its server keeps running. They precede the restart. */
  readonly redeployments?: readonly string[];
  /** Installs or compiles what the recipe needs. It runs only if the recipe is selected. */
  build?(): Promise<unknown>;
  /** Shell commands: one that runs an instance, and one that waits until it is usable. */
  start(place: Place): string;
  wait?(place: Place): string;
}

export const here = (name: string) => path.join(import.meta.dirname, name);
export const faults = (name: string) => readFileSync(here(`faults/${name}`), 'utf8');
export const quorate = `'${process.execPath}' '${packageFile('dist/cli/main.js')}'`;

/** Writes the files to a new directory, and returns its path. */
export function project(parent: string, files: Readonly<Record<string, string | undefined>>): string {
  const directory = mkdtempSync(path.join(parent, 'recipe-'));
  for (const [name, text = ''] of Object.entries(files)) {
    mkdirSync(path.dirname(path.join(directory, name)), { recursive: true });
    writeFileSync(path.join(directory, name), text);
  }
  return directory;
}

export function waitCommand({ service, id }: Place): string {
  return `exec ${quorate} service wait ${service}/${id}`;
}
