/** Preload script (node --import) that overrides the built-in limits with the JSON in QUORATE_LIMITS. */
import { limits } from '../../dist/base/limits.js';

Object.assign(limits, JSON.parse(process.env.QUORATE_LIMITS ?? '{}'));
