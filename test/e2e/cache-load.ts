// Redis clients of the cache of a site: one for a command, and one that works without a pause and checks every answer.

import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import type { ConnectionOptions } from 'node:tls'
import { Redis } from 'ioredis'

/** Rejects if the edge does not answer, or refuses. */
export async function sendCommand(url: string, ...[name, ...words]: [string, ...string[]]): Promise<unknown> {
  const client = new Redis(url, { maxRetriesPerRequest: 0 })
  client.on('error', () => {})
  try {
    return await client.call(name, ...words)
  } finally {
    client.disconnect()
  }
}

/**
 * Returns a function that ends it after `roundsMin` more rounds. It rejects for any value that is not the last one
 * written. A round whose connection is closed, as happens when the leader dies, may or may not have counted.
 */
export function useCache(url: string, tls?: ConnectionOptions): (roundsMin: number) => Promise<void> {
  const client = new Redis(url, {
    maxRetriesPerRequest: 0,
    autoResendUnfulfilledCommands: false,
    ...(tls && { tls }),
  })
  const name = randomUUID()
  let last = Number.POSITIVE_INFINITY
  let [rounds, count, unknown] = [0, 0, 0]
  client.on('error', () => {})
  const use = async (): Promise<void> => {
    while (rounds < last) {
      rounds++
      const results = await client
        .pipeline()
        .incr(`count ${name}`)
        .set(`text ${name}`, `${rounds}`, 'EX', 600)
        .get(`text ${name}`)
        .exec()
      const [counted, , text] = results!.map(([error, result]) => error ?? result)
      if (results!.some(([error]) => error)) {
        assert.ok(++unknown < 20, `${text}`)
        last++
        continue
      }
      assert.ok(
        Number(counted) > count && Number(counted) <= count + 1 + unknown,
        `${counted} after ${count}`,
      )
      assert.equal(text, `${rounds}`)
      ;[count, unknown] = [Number(counted), 0]
    }
  }
  const used = use().finally(() => client.disconnect())
  used.catch(() => {})
  return roundsMin => {
    last = rounds + roundsMin
    return used
  }
}
