// A dynamic import of the library itself would load all of its chunks in a bundle, and with them the EVM.

import { createMPT } from '@ethereumjs/mpt'

export const createTrie = createMPT
