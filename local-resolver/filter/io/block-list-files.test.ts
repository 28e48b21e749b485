import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, readdir, rm, utimes, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { eventually } from '../../../base/io/eventually.ts'
import { silentLog } from '../../../base/io/log.ts'
import { parseName } from '../../../resolver/wire/name.ts'
import { dataText } from '../../../resolver/wire/presentation.ts'
import { decide } from '../blocked-names.ts'
import { BlockLists, type ListSource } from './block-list-files.ts'

/** Ways in which editors, PowerShell and old Macintosh programs save text. */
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
      const write = async (kind: ListSource['kind'], text: string): Promise<ListSource> => {
        const file = join(folder, kind)
        await writeFile(file, encode(text))
        return { kind, file }
      }
      const sources = [
        await write('hosts', '192.168.1.9 nas.home\n192.168.1.8 büro.home\n'),
        await write('block', 'ads.example\n||bücher.example^\n'),
        await write('unblock', 'fine.bücher.example\n'),
        await write('records', 'printer.home. A 192.168.1.7\nnote.home. 5 TXT "ü"\n'),
      ]
      using lists = await BlockLists.open(sources, { folder, log: silentLog, onChange() {} })
      const read = sources.map(source => lists.get(source))
      const { rules } = read[0]!
      assert.equal(await lists.lineOf(sources[1]!.file, 2), '||bücher.example^')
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
        blocked.map(
          name =>
            decide({ own: [], lists: read.map(list => list.rules) }, parseName(name))?.isBlocked === true,
        ),
        [true, true, false, false],
      )
      const sets = read[3]!.records
      assert.deepEqual(
        sets.map(({ ttlS, type, data }) => [ttlS, dataText(data, type)]),
        [
          [60, '192.168.1.7'],
          [5, '"\\195\\188"'],
        ],
      )
    })
  }
})

describe('a list from the web', { concurrency: true }, () => {
  const good = `192.0.2.1 bank.example\n${Array.from({ length: 50 }, (_, i) => `ads${i}.example\n`).join('')}`
  const rows: [what: string, update: string, ageDays: number, names: number, problem?: RegExp][] = [
    ['takes a shorter update', `${good.split('\n', 21).join('\n')}\n`, 2, 20],
    ['stays if the update is a web page', '\n<!DOCTYPE html>\n<p>\nsoon.example\n', 30, 50, /a web page/],
    ['stays if the update is empty', '# maintenance\n', 30, 50, /no rule/],
    ['stays if the update is nearly empty', 'ads.example\n', 2, 50, /only 1 of 50/],
    ['takes such an update after a week', 'ads.example\n', 8, 1],
  ]
  for (const [what, update, ageDays, names, problem] of rows) {
    test(what, async t => {
      const folder = await mkdtemp(join(tmpdir(), 'inxt-lists-'))
      let body = good
      const server = createServer(({ url }, response) => {
        if (url === '/list.txt') response.end(body)
        else response.writeHead(302, { Location: '/list.txt' }).end()
      }).listen(0, '127.0.0.1')
      t.after(() => Promise.all([server.close(), rm(folder, { recursive: true })]))
      await once(server, 'listening')
      const file = `http://127.0.0.1:${(server.address() as AddressInfo).port}/latest`
      const open = () => BlockLists.open([{ kind: 'block', file }], { folder, log: silentLog, onChange() {} })
      {
        using lists = await open()
        await eventually('the list is there', () => lists.files()[0]!.names === 50)
        assert.equal(lists.get({ kind: 'block', file }).rules.hosts.size, 0, 'it leads no name elsewhere')
      }
      body = update
      const writtenAt = new Date(Date.now() - ageDays * 86_400_000)
      for (const name of await readdir(folder)) await utimes(join(folder, name), writtenAt, writtenAt)
      using lists = await open()
      await eventually(what, () => {
        const [found] = lists.files()
        return found!.names === names && (problem?.test(found!.problem ?? '') ?? true)
      })
    })
  }
})
