/**
 * Generates a CycloneDX 1.6 software bill of materials. `npm sbom` cannot, because bundled packages are development
 * dependencies and native libraries are not packages. There is no timestamp, so that builds are reproducible.
 */

/** @param parts lists of components (see components.mjs), by the part of the artifact that contains them */
export function sbomOf({ name, version, license }, parts) {
  const all = Object.entries(parts).flatMap(([part, components]) => components.map((each) => ({ ...each, part })));
  const purls = distinct(all.map(({ purl }) => purl));
  const usesOf = (purl) => all.filter((each) => each.purl === purl);
  const product = describe({ name, version, license, purl: `pkg:npm/${name}@${version}` });
  const bom = {
    $schema: 'http://cyclonedx.org/schema/bom-1.6.schema.json',
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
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
  return `${JSON.stringify(bom, undefined, 2)}\n`;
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
