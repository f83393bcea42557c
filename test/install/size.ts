import { lstatSync, readdirSync } from 'node:fs';
import path from 'node:path';

/** Describes an installation, for example "34 packages, 900 files, 12.3 MB". */
export function installedSize(directory: string): string {
  const entries = readdirSync(directory, { recursive: true, encoding: 'utf8' }).map((file) =>
    path.join(directory, file),
  );
  const files = entries.map((file) => lstatSync(file)).filter((stats) => stats.isFile());
  const packages = entries.filter((file) => /node_modules\/(?:@[^/]+\/)?[^/@]+\/package\.json$/.test(file));
  const megabytes = files.reduce((sum, { size }) => sum + size, 0) / 1e6;
  return `${packages.length} packages, ${files.length} files, ${megabytes.toFixed(1)} MB`;
}
