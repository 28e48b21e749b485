// A single edge for the tests of domains, whose state files are real.

import { join } from 'node:path'
import { openStateFile } from '../../base/io/state-file.ts'
import type { BaseHost } from '../host.ts'
import { TestNetwork } from '../testing-host.ts'

/** Nobody answers at the address of its root servers, so every look-up fails. */
export function hostOnDisk(
  stack: AsyncDisposableStack,
  folder: string,
  registry: object,
  network = new TestNetwork(),
): BaseHost {
  const host = network.start(1, { settings: { 'domains.roots': '127.0.0.99' }, folder })
  stack.defer(() => network.stop(1))
  return {
    ...host,
    registry: registry as BaseHost['registry'],
    openStateFile: (name, codec) => openStateFile(join(folder, name), codec, host.log),
  }
}
