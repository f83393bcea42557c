export { freeNacosPort, freePort, freePorts, releasePort } from '../../src/testing/ports.js';
