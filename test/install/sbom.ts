/** Checks the bill of materials and the license notices of a built or installed package. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { Validator } from '@cfworker/json-schema';
import { expect } from 'vitest';
import { packageFile } from '../../src/base/package.js';

interface Component {
  readonly 'bom-ref': string;
  readonly purl: string;
  readonly group?: string;
  readonly name: string;
  readonly version: string;
  readonly properties: readonly { readonly value: string }[];
}

export interface Sbom {
  readonly serialNumber: string;
  readonly metadata: { readonly component: Component };
  readonly components: readonly Component[];
  readonly dependencies: readonly { readonly ref: string; readonly dependsOn: readonly string[] }[];
}

/** The notices for each part of a package. */
const notices = {
  quorate: { server: 'bin/LICENSES.txt', console: 'console/LICENSES.txt', native: 'LICENSES.txt' },
  'quorate-client': { client: 'client/LICENSES.txt' },
};

const read = (...parts: string[]) => readFileSync(path.join(...parts), 'utf8');

/** Validates against the official schema, which CycloneDX's library ships. */
export function schemaErrors(sbom: unknown): string[] {
  const schemas = packageFile('node_modules/@cyclonedx/cyclonedx-library/res/schema');
  const schema = (name: string) => {
    const file = `${name}.SNAPSHOT.schema.json`;
    // The schemas refer to each other by file name.
    return { ...JSON.parse(read(schemas, file)), $id: `http://cyclonedx.org/schema/${file}` };
  };
  const validator = new Validator(schema('bom-1.6'), '7');
  for (const name of ['spdx', 'jsf-0.82']) validator.addSchema(schema(name));
  return validator.validate(sbom).errors.map(({ instanceLocation, error }) => `${instanceLocation}: ${error}`);
}

export function readSbom(directory: string): Sbom {
  return JSON.parse(read(directory, 'dist/sbom.cdx.json'));
}

/** Returns "name version" for each component in one part. */
export function componentsIn({ components }: Sbom, part: string): Set<string> {
  const found = components.filter(({ properties }) => properties.some(({ value }) => value === part));
  return new Set(found.map(({ group, name, version }) => `${group ? `${group}/` : ''}${name} ${version}`));
}

export function expectAuditable(directory: string, name: keyof typeof notices): void {
  const sbom = readSbom(directory);
  expect(schemaErrors(sbom)).toEqual([]);
  // The schema makes the serial number optional, but actions/attest recognizes CycloneDX by these three fields.
  expect(sbom).toMatchObject({ bomFormat: 'CycloneDX', specVersion: '1.6', serialNumber: expect.any(String) });
  expect(sbom.metadata.component).toMatchObject({ name, version: JSON.parse(read(directory, 'package.json')).version });
  const referenced = new Set(sbom.dependencies.flatMap(({ dependsOn }) => dependsOn));
  expect([...referenced].sort()).toEqual(sbom.components.map((component) => component['bom-ref']));
  for (const [part, file] of Object.entries(notices[name])) {
    const text = read(directory, 'dist', file);
    expect(componentsIn(sbom, part)).toEqual(new Set(text.match(/^\S+ \d[\d.]+(?= \()/gm)));
    for (const notice of text.split(/^-{80}$/m)) expect(notice).toMatch(/permission|redistribution/i);
  }
}
