/** `npm run docs`: rewrites the generated pages of docs/reference. */
import { writeFileSync } from 'node:fs';
import { formatsPage, formatsReference } from './formats.js';
import { root } from './markdown.js';
import { generatedPages } from './pages.js';

for (const [file, generate] of Object.entries(generatedPages)) writeFileSync(new URL(file, root), await generate());
// test/tools/formats.test.ts checks this page, because it has the declarations already.
writeFileSync(new URL(formatsPage, root), formatsReference());
