/** Runs the scenario with the system that its argument names, and sends the outcome to main.ts. */
import { Hosts } from '../../../../support/hosts.js';
import { hostAddresses, runScenario } from './scenario.js';
import { type System, startConsul, startQuorate } from './systems.js';

const serverAddress = '10.0.0.200';
const start = process.argv[2] === 'consul' ? startConsul : startQuorate;

const network = Hosts.make(Object.values(hostAddresses));
let system: System | undefined;
try {
  network.enter(serverAddress);
  system = await start(serverAddress);
  process.send?.(await runScenario(system, network));
} finally {
  await system?.stop();
  await network.remove();
}
