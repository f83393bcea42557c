/** `npm run docs`: rewrites the generated pages of docs/reference. */
import { writeFileSync } from 'node:fs';
import { root } from './markdown.js';
import { generatedPages } from './pages.js';

for (const [file, generate] of Object.entries(generatedPages)) writeFileSync(new URL(file, root), await generate());
