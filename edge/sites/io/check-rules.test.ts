import assert from 'node:assert/strict'
import { mkdtemp, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, test } from 'node:test'
import type { Fault } from '../../../base/fault.ts'
import { checkRules, rulesText } from './check-rules.ts'

const files = new Set(['index.html', 'about.html', 'how/index.html', '_redirects', '_headers'])

// Hooks belong to this suite only: all unit tests share one process.
describe('checking the rules of a folder', () => {
  let folder: string
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'inxt-rules-'))
    await writeFile(join(folder, '_headers'), '')
  })
  afterEach(() => rm(folder, { recursive: true }))

  test('a rule file counts if it is published, also behind a symbolic link', async () => {
    await writeFile(join(folder, 'rules'), '/a /about\n')
    await symlink('rules', join(folder, '_redirects'))
    assert.equal(rulesText(await checkRules(folder, new Set(['index.html']))), '')
    assert.equal(rulesText(await checkRules(folder, new Set(['_redirects']))), '1 rule in _redirects')
  })

  test('a rule file in UTF-16 is checked too', async () => {
    const text = '/*\r\n  X-Frame-Options: DENY # why\r\n'
    await writeFile(join(folder, '_headers'), `\ufeff${text}`, 'utf16le')
    const { mistakes } = await checkRules(folder, new Set(['_headers']))
    assert.match(mistakes.join(), /^_headers:2: the comment/)
  })

  test('a table in place of a rule file is named', async () => {
    await writeFile(join(folder, '_redirects'), 'from,to,status\n/old,/new,301\n')
    await assert.rejects(checkRules(folder, files), /_redirects:1: .*CSV/s)
  })

  test('migrations among the files of a site with functions are reported', async () => {
    const notesOf = async (...names: string[]) => (await checkRules(folder, new Set(names))).notes.join()
    assert.match(await notesOf('_functions.json', 'migrations/0001.sql'), /is public.*inxt db migrate/)
    assert.equal(await notesOf('migrations/0001.sql'), '')
  })

  test('files that only look like rules are reported', async () => {
    const names = ['_redirects.txt', '_Headers', 'headers', 'a/_headers', 'netlify.toml', 'redirects.html']
    assert.deepEqual((await checkRules(folder, new Set(names))).notes, [
      '_redirects.txt has no effect: rename it to _redirects',
      '_Headers has no effect: rename it to _headers',
      'headers has no effect: rename it to _headers',
      'netlify.toml has no effect here: write its rules in _redirects and _headers',
    ])
  })

  test('outside a team, publishing says that only encryption protects files', async () => {
    await writeFile(join(folder, '_redirects'), '/go/* /staging/:splat 200')
    const access = [{ path: '/staging/*', passwordSecret: 'WORD' }]
    await writeFile(join(folder, '_proxy.json'), JSON.stringify({ access }))
    const all = new Set(['_redirects', '_proxy.json', 'staging/a.html'])
    const notesIn = async (isTeam: boolean) =>
      (await checkRules(folder, all, undefined, async () => isTeam)).notes.join('\n')
    assert.match(
      await notesIn(false),
      /staging\/a.html: anybody can read them by their CID. Only encryption protects/,
    )
    assert.doesNotMatch(await notesIn(true), /by their CID|does not apply/)
  })

  test('the files of an application are reported as readable, but not as hidden pages', async () => {
    await writeFile(join(folder, '_redirects'), '/* app:shop 200!')
    const access = [{ path: '/*', passwordSecret: 'WORD' }]
    await writeFile(join(folder, '_proxy.json'), JSON.stringify({ access }))
    const notesOf = async (...names: string[]) =>
      (await checkRules(folder, new Set(['_redirects', '_proxy.json', ...names]))).notes
    const notes = (await notesOf('_app.json', 'images/layer')).join()
    assert.match(notes, /by their CID/)
    assert.doesNotMatch(notes, /_redirects/)
    assert.match((await notesOf('images/logo.png')).join(), /remove the "!".*by their CID/)
  })

  test('a rewrite that serves a protected path at an open one is reported', async () => {
    const notesFor = async (redirects: string, path = ['/staging/*']): Promise<string[]> => {
      await writeFile(join(folder, '_redirects'), redirects)
      await writeFile(
        join(folder, '_proxy.json'),
        JSON.stringify({ access: [{ path, passwordSecret: 'WORD' }] }),
      )
      const { notes } = await checkRules(folder, new Set([...files, '_proxy.json', 'staging/a.html']))
      return notes.filter(note => note.includes('does not apply'))
    }
    assert.deepEqual(await notesFor('/go/* /staging/:splat 200'), [
      '_proxy.json: access[0] does not apply where line 1 of _redirects serves /staging/x at /go/x: ' +
        'add that path to the rule',
    ])
    for (const rule of [
      '/a /staging/a.html 200',
      '/all/* /:splat 200!',
      '/p/:id /staging/:id 200',
      '/* /staging/a 404',
    ])
      assert.equal((await notesFor(rule)).length, 1, rule)
    for (const rule of ['/go/* /staging/:splat 302', '/staging/* /staging/a.html 200', '/* /index.html 200'])
      assert.deepEqual(await notesFor(rule), [], rule)
    assert.deepEqual(await notesFor('/go/* /staging/:splat 200', ['/staging/*', '/go/*']), [])
  })

  test('valid rules are counted', async () => {
    await writeFile(join(folder, '_redirects'), '/a /about\n/b /about 200\n/c /how/ 200\n/* / 200\n')
    await writeFile(join(folder, '_headers'), '/*\n  X-A: b\n')
    assert.equal(rulesText(await checkRules(folder, files)), '4 rules in _redirects, 1 path in _headers')
  })

  test('proxied origins are listed', async () => {
    await writeFile(
      join(folder, '_redirects'),
      '/api/* https://api.example/:splat 200\n/* http://pages.example 200\n',
    )
    const text = rulesText(await checkRules(folder, files))
    assert.equal(text, '2 rules in _redirects, answers from https://api.example, http://pages.example')
    await writeFile(join(folder, '_redirects'), '/\n/* https://me:secret@api.example/ 200\n')
    await assert.rejects(checkRules(folder, files), /_redirects:2: the files of a site are public/)
  })

  test('every error is reported with its file and line', async () => {
    await writeFile(join(folder, '_redirects'), '# rules\n/a /b 999\n/c /d\n\n/d /c\n')
    await writeFile(join(folder, '_headers'), '/*\n  X-A\n')
    await assert.rejects(checkRules(folder, files), (error: Fault) => {
      assert.equal(error.code, 'config/invalid')
      const [first, ...rest] = error.message.split('\n')
      assert.match(first!, /^_redirects:2: the status "999" is not one of/)
      assert.deepEqual(
        rest.map(line => line.split(' ')[0]),
        ['_redirects:3:', '_redirects:5:', '_headers:2:'],
      )
      return true
    })
    await writeFile(join(folder, '_redirects'), '# rules\n\n/c /d\n\n/d /c\n/e /nothing 200\n')
    await assert.rejects(checkRules(folder, files), (error: Fault) => {
      assert.deepEqual(
        error.message.split('\n').map(line => line.split(' ')[0]),
        ['_redirects:3:', '_redirects:5:', '_redirects:6:', '_headers:2:'],
      )
      return true
    })
  })

  test('at most 100 errors are listed', async () => {
    await writeFile(join(folder, '_redirects'), '/a\n'.repeat(150))
    await assert.rejects(checkRules(folder, files), /and 50 more$/)
  })
})
