/**
 * Generates a CycloneDX 1.6 software bill of materials. `npm sbom` cannot, because bundled packages are development
 * dependencies and native libraries are not packages. There is no timestamp, so that builds are reproducible.
 */
import { createHash } from 'node:crypto';

/** The UUID namespace of our serial numbers. It was chosen at random. */
const namespace = Buffer.from('128b8ccfef8449da9e95030d70566c71', 'hex');

/** @param parts lists of components (see components.mjs), by the part of the artifact that contains them */
export function sbomOf({ name, version, license }, parts) {
  const all = Object.entries(parts).flatMap(([part, components]) => components.map((each) => ({ ...each, part })));
  const purls = distinct(all.map(({ purl }) => purl));
  const usesOf = (purl) => all.filter((each) => each.purl === purl);
  const product = describe({ name, version, license, purl: `pkg:npm/${name}@${version}` });
  const format = {
    $schema: 'http://cyclonedx.org/schema/bom-1.6.schema.json',
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
  };
  const content = {
    version: 1,
    metadata: { component: { ...product, type: parts.server ? 'application' : 'library' } },
    components: purls.map(usesOf).map((uses) => ({
      ...describe(uses[0]),
      properties: distinct(uses.map(({ part }) => part)).map((value) => ({ name: 'quorate:part', value })),
    })),
    dependencies: [
      { ref: product.purl, dependsOn: distinct(all.filter((each) => !each.isIndirect).map(({ purl }) => purl)) },
      // Bundled packages get no entry, because an empty one would claim that they have no dependencies.
      ...purls
        .filter((purl) => usesOf(purl).some(({ dependsOn }) => dependsOn))
        .map((ref) => ({ ref, dependsOn: distinct(usesOf(ref).flatMap(({ dependsOn = [] }) => dependsOn)) })),
    ],
  };
  const serialNumber = `urn:uuid:${uuidOf(JSON.stringify({ ...format, ...content }))}`;
  return `${JSON.stringify({ ...format, serialNumber, ...content }, undefined, 2)}\n`;
}

/** Returns a name-based UUID (RFC 4122, version 5). A random one would make the build irreproducible. */
function uuidOf(text) {
  const bytes = createHash('sha1').update(namespace).update(text).digest();
  bytes[6] = (bytes[6] & 0x0f) | 0x50;
  bytes[8] = (bytes[8] & 0x3f) | 0x80;
  return bytes.toString('hex', 0, 16).replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

function describe({ name, version, license, purl }) {
  const [group, unscoped] = name.split('/');
  return {
    type: 'library',
    'bom-ref': purl,
    ...(unscoped ? { group, name: unscoped } : { name }),
    version,
    purl,
    licenses: [license.includes(' ') ? { expression: license } : { license: { id: license } }],
  };
}

function distinct(values) {
  return [...new Set(values)].sort();
}
