// Threads of the add-on answer from zones while these are replaced (testing-batched-udp.ts).

import { Worker } from 'node:worker_threads'
import type { Listener } from '../../base/io/listen.ts'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { createResponder } from '../authoritative/responder.ts'
import { types } from '../wire/codes.ts'
import { encodeMessage } from '../wire/message.ts'
import { parseName } from '../wire/name.ts'
import { createZone } from '../zone/build-zone.ts'
import { readZone } from '../zone/parse-zone-file.ts'
import { createReadyTable } from './ready-answers.ts'
import type { ServeOptions } from './serve-options.ts'

/** `repeat` is the file of a thread that repeats a query. */
export async function replaceZones(
  serve: (options: Partial<ServeOptions>) => Listener,
  repeat: URL,
): Promise<void> {
  const apex = parseName('example')
  const question = { name: parseName('a.example'), type: types.A, class: 1 }
  const message = { id: 1, flags: 0, answers: [], authorities: [], additionals: [] }
  const zoneWith = (names: number) => {
    const hosts = Array.from({ length: names }, (_, i) => `n${i} A 192.0.2.1\n`).join('')
    const text = `$ORIGIN example.\n$TTL 60\n@ SOA a a 1 2 3 4 5\n@ NS a\na A 192.0.2.1\n${hosts}`
    return createZone(readZone(text, apex).records, apex)
  }
  let zones = [zoneWith(0)]
  const ready = createReadyTable(silentLog)!
  const respond = createResponder({
    suffixes: [],
    zones: () => zones,
    meter: createMeter(),
    ready,
    names: { site: () => undefined, serial: () => 1 },
    edges: { near: () => [], servers: () => [] },
  })
  const listener = serve({ ready, respond })
  const answers = new Int32Array(new SharedArrayBuffer(4))
  const packet = encodeMessage({ ...message, questions: [question] })
  const client = new Worker(repeat, {
    workerData: { port: listener.port, answers, packet },
  })
  for (let round = 0; round < 8; round++) {
    const before = Atomics.load(answers, 0)
    zones = [zoneWith(round)]
    while (Atomics.load(answers, 0) < before + 3) await new Promise(resolve => setImmediate(resolve))
  }
  await client.terminate()
  await listener.close()
}
