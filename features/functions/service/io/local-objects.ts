// The buckets of `inxt dev`. They last as long as the command, like its key-value store.

import { randomBytes } from 'node:crypto'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createKeyedMutex } from '../../../../base/concurrency/keyed-mutex.ts'
import { Fault } from '../../../../base/fault.ts'
import { realClock } from '../../../../base/io/clock.ts'
import { startInterval } from '../../../../base/io/interval.ts'
import { realClockHistory } from '../../../../base/io/real-clock-history.ts'
import { openDiskStore } from '../../../../content/io/disk-store.ts'
import { PinnedObjects } from '../../../../content/replication/pinned-objects.ts'
import type { Host } from '../../../../services/host.ts'
import type { ReplicatedValues } from '../../../../services/key-value/replicated-values.ts'
import { runRequest } from '../../../stores/service/embedded/embedded-engine.ts'
import { createInternalKeys } from '../../../stores/service/internal-stores.ts'
import { tickMs } from '../../../stores/service/io/open-objects.ts'
import type { ObjectSpace } from '../../../stores/service/objects/bucket.ts'
import { ObjectCopies } from '../../../stores/service/objects/object-copies.ts'

const self = 'this'

/** The folder is created when a program has a bucket. */
export function openLocalObjects(
  { settings, meter, log, stack }: Pick<Host, 'settings' | 'meter' | 'log' | 'stack'>,
  values: ReplicatedValues,
): (space: string) => Promise<ObjectSpace> {
  const serialise = createKeyedMutex()
  const keysOf = createInternalKeys(
    (site, request) => serialise(site, () => runRequest({ values, site }, request)),
    realClock.now,
  )
  const alone = (): Promise<never> => Promise.reject(new Fault('net/unreachable', 'there is no other edge'))
  const open = async (space: string): Promise<ObjectSpace> => {
    const folder = stack.use(await mkdtempDisposable(join(tmpdir(), 'inxt-objects-'))).path
    const store = await openDiskStore({ folder, bytesMax: settings['store.bytesMax'], meter })
    const copies = new ObjectCopies({
      pins: new PinnedObjects(space, store, { read: async () => [], async write() {} }),
      keys: keysOf(space),
      edges: {
        self,
        replicasMax: 1,
        ranked: () => [self],
        live: () => [self],
        absent: () => [],
        sources: () => [],
        copies: () => 1,
        ask: alone,
        download: alone,
      },
      bytesMax: settings['functions.objectBytesMax'],
      secretBytes: randomBytes,
      clock: realClock,
      date: Date.now,
      clockHistory: realClockHistory,
      onIncomplete: () => log.warn('the temporary folder has lost objects'),
    })
    const onBug = (err: unknown): void => log.error({ err }, 'freeing objects failed')
    stack.defer(startInterval(tickMs, () => copies.tick(), onBug))
    return copies
  }
  let opened: Promise<ObjectSpace> | undefined
  return space => (opened ??= open(space))
}
