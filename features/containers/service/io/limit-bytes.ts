// Bounds the size of an archive that comes from outside.

import { Fault } from '../../../../base/fault.ts'

/** Returns a step for `pipeline`. Fault bytes/too-large. */
export function limitBytes(bytesMax: number, what = 'the archive') {
  return async function* (parts: AsyncIterable<Uint8Array>) {
    let bytes = 0
    for await (const part of parts) {
      if ((bytes += part.length) > bytesMax)
        throw new Fault(
          'bytes/too-large',
          `${what} has more than the ${bytesMax} bytes that this machine allows`,
        )
      yield part
    }
  }
}
