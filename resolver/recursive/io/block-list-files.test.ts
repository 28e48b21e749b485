import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { silentLog } from '../../../base/io/log.ts'
import { parseName } from '../../wire/name.ts'
import { dataText } from '../../wire/presentation.ts'
import { blockOf } from '../blocked-names.ts'
import { openBlockLists } from './block-list-files.ts'

/** Editors, PowerShell and old Macintosh programs save a text in these ways. */
const savedAs: Record<string, (text: string) => Buffer> = {
  'UTF-8': text => Buffer.from(text),
  'UTF-8 with a byte-order mark': text => Buffer.from(`\ufeff${text}`),
  'UTF-16 (Windows)': text => Buffer.from(`\ufeff${text}`, 'utf16le'),
  'CRLF line ends': text => Buffer.from(text.replaceAll('\n', '\r\n')),
  'CR line ends': text => Buffer.from(text.replaceAll('\n', '\r')),
}

describe('lists of the resolver are read as people save them', () => {
  let folder: string
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'inxt-lists-'))
  })
  after(() => rm(folder, { recursive: true }))

  for (const [how, encode] of Object.entries(savedAs)) {
    test(how, async () => {
      const write = async (name: string, text: string): Promise<string[]> => {
        const file = join(folder, name)
        await writeFile(file, encode(text))
        return [file]
      }
      const files = {
        hosts: await write('hosts', '192.168.1.9 nas.home\n192.168.1.8 büro.home\n'),
        block: await write('block', 'ads.example\n||bücher.example^\n'),
        allow: await write('allow', 'fine.bücher.example\n'),
        records: await write('records', 'printer.home. A 192.168.1.7\nnote.home. 5 TXT "ü"\n'),
      }
      using lists = await openBlockLists(files, folder, silentLog, () => {})
      const rules = lists.rules()
      assert.deepEqual(
        lists.files().map(({ kind, names, ignored }) => [kind, names, ignored]),
        [
          ['hosts', 2, 0],
          ['block', 2, 0],
          ['unblock', 1, 0],
          ['records', 2, 0],
        ],
      )
      assert.deepEqual([...rules.hosts.keys()], ['nas.home', 'xn--bro-hoa.home'].map(parseName))
      const blocked = ['ads.example', 'a.xn--bcher-kva.example', 'fine.xn--bcher-kva.example', 'home']
      assert.deepEqual(
        blocked.map(name => blockOf(rules, parseName(name)) !== undefined),
        [true, true, false, false],
      )
      const sets = [...lists.records().values()].flat()
      assert.deepEqual(
        sets.map(({ ttlS, type, data }) => [ttlS, ...data.map(one => dataText(one, type))]),
        [
          [60, '192.168.1.7'],
          [5, '"\\195\\188"'],
        ],
      )
    })
  }
})

test('a list from the web blocks names when it is there, and leads none elsewhere', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-lists-'))
  const server = createServer(({ url }, response) => {
    if (url === '/list.txt') response.end('0.0.0.0 ads.example\n192.0.2.1 bank.example\n')
    else response.writeHead(302, { Location: '/list.txt' }).end()
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/latest`
  const files = { hosts: [], block: [url], allow: [], records: [] }
  const changed = Promise.withResolvers<void>()
  {
    using lists = await openBlockLists(files, folder, silentLog, changed.resolve)
    await changed.promise
    assert.match(blockOf(lists.rules(), parseName('ads.example'))!, /latest/)
    assert.equal(lists.rules().hosts.size, 0)
  }
  // The copy is there at the next start.
  using again = await openBlockLists(files, folder, silentLog, () => {})
  assert.equal(again.files()[0]!.names, 1)
  server.close()
  await rm(folder, { recursive: true })
})
