/** The stored scenarios that depend on chance. Each runs on many seeds, which the gate cannot afford. */
import { testStored } from './stored-test.js';

testStored(({ rate }) => rate !== undefined);
