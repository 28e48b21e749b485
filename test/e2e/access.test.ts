// Scopes of deploy keys and the revocation of passwords, with the commands and the chain of a devnet.

import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { sendCommand } from './cache-load.ts'
import { inxt, reservePlace, startDevnet, until } from './devnet.ts'

describe('access to a site', { timeout: 400_000 }, () => {
  const stack = new AsyncDisposableStack()
  let folder = ''
  after(() => stack.disposeAsync())
  before(async () => {
    const place = await reservePlace(2)
    stack.defer(() => place.remove())
    const devnet = await startDevnet(place)
    stack.defer(async () => void (await devnet.stop()))
    folder = place.folder
    await writeFile(join(folder, 'passphrase'), 'a long passphrase')
  })

  const run = (...words: string[]) => inxt([...words, '--data', join(folder, '.inxt')])
  const succeed = async (...words: string[]): Promise<string> => {
    const { code, stdout, stderr } = await run(...words)
    assert.equal(code, 0, stdout + stderr)
    return stdout
  }
  const redisUrls = async (...words: string[]): Promise<string[]> =>
    JSON.parse(await succeed('redis', 'welcome', '--json', ...words)).urls
  const works = (url: string): Promise<boolean> =>
    sendCommand(url, 'GET', 'key').then(
      () => true,
      () => false,
    )

  test('a password works at its own edge, until the owner revokes it', async () => {
    const [first, second] = (await redisUrls()) as [string, string]
    await until(
      'both edges accept their password',
      30_000,
      async () => ((await works(first)) && (await works(second))) || undefined,
    )
    assert.equal(await works(`${first.split('@')[0]}@${second.split('@')[1]}`), false)
    assert.match(await succeed('redis', 'welcome', '--recover', '--yes'), /has a leader/)
    await succeed('redis', 'welcome', '--revoke', '--yes')
    await until('the password is refused', 30_000, async () => !(await works(first)) || undefined)
    assert.equal(await works((await redisUrls())[0]!), true)
  })

  test('a deploy key has only the scopes that the command names', async () => {
    const [file, passphrase] = [join(folder, 'key.json'), join(folder, 'passphrase')]
    const make = (...words: string[]) =>
      succeed(
        'deploy-key',
        'new',
        'welcome',
        '--out',
        file,
        '--key-passphrase-file',
        passphrase,
        '--yes',
        ...words,
      )
    const asKey = ['--wallet', file, '--passphrase-file', passphrase]
    assert.match(await make(), /It can also register its services\.\n/)
    assert.match((await run('logs', 'welcome', ...asKey)).stderr, /lacks the scope "logs"/)
    assert.match(await make('--scope', 'logs,values'), /read its logs and use its key-value store/)
    await succeed('logs', 'welcome', ...asKey)
    const [url] = await redisUrls(...asKey)
    await until('it uses values', 30_000, async () => (await works(url!)) || undefined)
    assert.match((await run('stats', 'welcome', ...asKey)).stderr, /lacks the scope "statistics"/)
    assert.deepEqual(JSON.parse(await succeed('deploy-key', 'list', 'welcome', '--json'))[0].scopes, [
      'logs',
      'values',
    ])
    assert.match(await make('--scope', 'values'), /(\d+) of \1 edges have applied the change/)
    assert.match((await run('logs', 'welcome', ...asKey)).stderr, /lacks the scope "logs"/)
  })
})
