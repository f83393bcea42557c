#!/usr/bin/env node
/**
 * The `quorate` command. This file is not generated, because npm silently skips a command whose file is missing, and
 * npm 12 links a checkout without running its `prepare` script. In that case, the first run builds the checkout.
 */
const { existsSync } = require('node:fs');
const path = require('node:path');

const root = path.dirname(__dirname);
const program = path.join(root, 'dist/bin/quorate.cjs');

function fail(message) {
  console.error(`error: ${message}`);
  process.exit(1);
}

function build() {
  const prepare = path.join(root, 'tools/prepare.mjs');
  if (!existsSync(prepare))
    fail(`${program} is missing, because the package was not built; install it again without --ignore-scripts`);
  console.error(`building Quorate in ${root} for its first run; this can take a few minutes`);
  // Standard input and output belong to the command.
  const { status } = require('node:child_process').spawnSync(process.execPath, [prepare], { stdio: ['ignore', 2, 2] });
  if (status !== 0) fail(`the build failed; run "npm ci" in ${root}, then try again`);
}

if (!existsSync(program)) build();
require(program);
