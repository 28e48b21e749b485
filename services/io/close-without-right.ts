// Ends a connection when the key that opened it is revoked, expires or loses its right.

import type { Duplex } from 'node:stream'
import type { Clock } from '../../base/io/clock.ts'

const checkMs = 1000

export function closeWithoutRight(clock: Pick<Clock, 'after'>, isValid: () => boolean, stream: Duplex): void {
  let cancel = (): void => {}
  const check = (): void => {
    if (isValid() && !stream.destroyed) cancel = clock.after(checkMs, check)
    else stream.destroy()
  }
  stream.once('close', () => cancel())
  check()
}
