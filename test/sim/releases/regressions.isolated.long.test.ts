/** The stored scenarios that do not depend on chance. Each runs on one seed. */
import { testStored } from './stored-test.js';

testStored(({ rate }) => rate === undefined);
