export { freeNacosPort, freePort, freePorts } from '../../src/testing/ports.js';
