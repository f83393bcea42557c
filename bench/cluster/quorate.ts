import { existsSync, readFileSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { memberGcFlags } from '../../src/base/system/memory.js';
import { type Listener, settingsFileIn, writeSettingsFile } from '../../src/testing/layout.js';
import type { StoreKind } from './cluster.js';

/** The root of this checkout. */
export const root = fileURLToPath(new URL('../../', import.meta.url));

export interface QuorateOptions {
  /** The checkout whose members are started. Defaults to this one. */
  readonly checkout?: string;
  /** Runs the unbundled program, so that profiles show file names. */
  readonly inParts?: boolean;
  readonly encrypts?: boolean;
  readonly hasUsers?: boolean;
  readonly listeners?: readonly Listener[];
  /** Additional lines for the settings file. */
  readonly settings?: string;
  /** Additional Node.js arguments for each member. */
  readonly nodeArguments?: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
}

/** Quorate from an already built checkout, with default settings unless overridden. */
export function quorateWith({
  checkout = root,
  inParts = false,
  encrypts = false,
  hasUsers = false,
  listeners = [],
  settings = '',
  nodeArguments = [],
  environment = {},
}: QuorateOptions): StoreKind {
  const main = path.join(checkout, inParts ? 'dist/cli/start.js' : 'dist/cli/main.js');
  return {
    name: 'quorate',
    encrypts,
    hasUsers,
    listeners,
    environment,
    missing() {
      if (existsSync(main)) return undefined;
      return `${checkout} is not a built checkout of Quorate: dist/cli/main.js is missing. Clone the project there, then run npm ci and npm run build in it.`;
    },
    version() {
      return /"version": "(.+)"/.exec(readFileSync(path.join(checkout, 'package.json'), 'utf8'))?.[1] ?? 'unknown';
    },
    async prepare(directory, members) {
      await mkdir(path.join(directory, 'data'), { recursive: true });
      const addresses = members.map(({ data: _, ...member }) => member);
      writeSettingsFile(
        directory,
        'bench',
        addresses,
        `data: data\nlog: { format: json }\n${encrypts ? 'tls: {}\n' : ''}${settings}`,
      );
    },
    command(directory, _members, { name }) {
      return [
        process.execPath,
        ...memberGcFlags,
        ...nodeArguments,
        main,
        'member',
        '--name',
        name,
        '--settings',
        settingsFileIn(directory),
      ];
    },
  };
}

export const quorate = quorateWith({});
