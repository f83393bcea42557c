/** Registers an instance, and keeps it alive until the process is killed. */
import { connect, type InstanceData } from 'quorate';
import { input } from '../program.js';

export interface CrasherInput {
  readonly endpoints: readonly string[];
  readonly token: string;
  readonly instance: InstanceData;
  readonly ttlMs: number;
}

const { endpoints, token, instance, ttlMs } = input<CrasherInput>();
await connect({ endpoints, token }).registry.register(instance, { ttlMs });
