// Errors that are reported before anything is paid for. These tests have no chain.

import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { isFault } from '../../base/fault.ts'
import { createSteps } from '../operations/progress.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { type Account, publishZone } from './publish-zone.ts'

describe('a zone that edges would refuse is not published', () => {
  let folder: string
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'inxt-zone-'))
  })
  after(() => rm(folder, { recursive: true }))

  const soa = 'example.com. 300 SOA ns h 1 7200 3600 1209600 300\nexample.com. 300 NS ns.example.\n'
  const rows: [what: string, text: string | undefined, code: string, words: RegExp][] = [
    [
      'too large',
      soa + '; room\n'.repeat(700_000),
      'bytes/too-large',
      /4\.\d+ MiB of records.*edges accept 4 MiB/,
    ],
    ['not a zone', '<html>', 'publish/refused', /\(broken\): a published zone must begin/],
    [
      'an invalid record',
      `${soa}www.example.com. 300 A 192.0.2.256\n`,
      'publish/refused',
      /3:\d+: .*192\.0\.2\.256/,
    ],
    ['a missing file', undefined, 'config/unreadable', /there is no such file/],
  ]
  for (const [what, text, code, words] of rows) {
    test(what, async () => {
      const zone = join(folder, what)
      if (text !== undefined) await writeFile(zone, text)
      const at = {
        chain: untouchable<OpenChain>(),
        account: untouchable<Account>(),
        live: [],
        copies: 1,
        point: async () => true,
        isServed: true,
        deadlineMs: 1,
      }
      const publication = publishZone({ zone, places: undefined }, 'name', at, createSteps())
      await assert.rejects(
        publication,
        error => isFault(error) && error.code === code && words.test(error.message),
      )
    })
  }
})

function untouchable<T extends object>(): T {
  return new Proxy({} as T, { get: (_, name) => assert.fail(`unexpected access to ${String(name)}`) })
}
