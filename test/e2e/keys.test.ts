// docs/publishing/ci.md on a private network of one edge: two people and a build server publish one site. Each of
// them has a home folder of their own, and the network has neither public DNS nor certificates.

import assert from 'node:assert/strict'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { parse } from 'yaml'
import type { KeyList } from '../../client/keys/list-keys.ts'
import type { NewKey } from '../../client/keys/new-key.ts'
import type { RevokedKey } from '../../client/keys/revoke-key.ts'
import type { DescribedVersion } from '../../client/publish/version-history.ts'
import { outputOf, projectRoot, type Ran, ran, until } from '../harness/processes.ts'
import { assertOutput, type Step, stepsIn } from '../manual/examples.ts'
import { toolsMissing } from '../tools.ts'
import { CommandPool } from './command-pool.ts'
import { followPublishingGuides } from './publishing-guides.ts'
import { startTeamNetwork } from './team-network.ts'

const guide = (section: string): Promise<Step[]> => stepsIn('publishing/ci.md', section)

describe('keys for programs', { skip: toolsMissing('bwrap', 'curl') }, () => {
  const stack = new AsyncDisposableStack()
  const commands = stack.use(new CommandPool())
  const tokens = new Map<string, string>()
  let [folder, origin, invitation, edgeData] = ['', '', '', '']

  before(async () => {
    const network = await startTeamNetwork(1, stack)
    const { address, httpPort } = network.edges[0]!
    ;[folder, origin] = [network.folder, `http://${address}:${httpPort}`]
    ;[invitation, edgeData] = [network.invitation, network.edges[0]!.data]
    for (const name of ['ada', 'bob'])
      await succeed(name, `inxt network join ${network.invitation} --as ${name}`)
  })
  after(() => stack.disposeAsync())

  /** Runs a line of a shell in the home folder of a person, or of a program that has only its token. */
  async function run(who: string, line: string): Promise<Ran> {
    const home = join(folder, who)
    await mkdir(home, { recursive: true })
    const env = { PATH: process.env['PATH'], HOME: home, INXT_KEY: tokens.get(who) ?? '', NO_COLOR: '1' }
    return commands.runLine(line, { cwd: home, env })
  }

  async function succeed(who: string, line: string): Promise<string> {
    return outputOf(await run(who, line), `${who}: ${line}`)
  }

  async function refuse(who: string, line: string, cause: RegExp): Promise<void> {
    const { code, stdout, stderr } = await run(who, line)
    assert.equal(code, 1, `${who}: ${line}\n${stdout}${stderr}`)
    assert.match(stdout + stderr, cause)
  }

  async function json<T>(who: string, line: string): Promise<T> {
    return JSON.parse(await succeed(who, `${line} --json`)) as T
  }

  async function publish(who: string, line = 'inxt publish mysite mysite'): Promise<void> {
    await mkdir(join(folder, who, 'mysite'), { recursive: true })
    await writeFile(join(folder, who, 'mysite', 'index.html'), `by ${who}`)
    await succeed(who, line)
    assert.equal(await page(), `by ${who}`)
  }

  const page = async (site = 'mysite'): Promise<string> =>
    (await ran('curl', ['-sH', `Host: ${site}.cdn.test`, origin])).stdout

  test('the commands of the guides to publishing print what the guides show', () =>
    followPublishingGuides({
      home: join(folder, 'ada'),
      edge: new URL(origin).host,
      run: line => run('ada', line),
    }))

  test('two people and a build server publish one site, and its history names them', async () => {
    await publish('ada')
    await publish('bob')
    const [create] = await guide('Create a key')
    const made = await succeed('bob', create!.command)
    assertOutput(create!, made)
    tokens.set('ci', /inxtk1_\S+/.exec(made)![0])
    const text = await readFile(join(projectRoot, 'docs', 'publishing', 'ci.md'), 'utf8')
    await publish('ci', parse(/^```yaml\n(.*?)^```/ms.exec(text)![1]!).jobs.publish.steps.at(-1).run)
    const versions = await json<DescribedVersion[]>('ada', 'inxt history mysite')
    assert.deepEqual(
      versions.map(({ byName }) => byName),
      ['the key ci', 'bob', 'ada'],
    )
    await succeed('ci', 'inxt rollback mysite 2')
    assert.equal(await page(), 'by ada')
    await succeed('ada', 'inxt rollback mysite 1')
    await publish('bob')
    await publish('ci')
    assert.match(await succeed('bob', 'inxt sites'), /mysite/)
  })

  test('a job removes the ignored files of its own token, but not those of a person', async () => {
    const publishing = 'inxt publish mysite mysite --allow ignored-files:/video/'
    const withVideo = `mkdir -p mysite/video && echo film > mysite/video/a.mp4 && ${publishing}`
    await publish('bob', `${withVideo} && rm -r mysite/video`)
    await refuse('ci', publishing, /kept out of git: video\/a.mp4/)
    await publish('ci', withVideo)
    await publish('ci', `rm -r mysite/video && ${publishing}`)
  })

  test('a key has only its sites and scopes, and makes no keys', async () => {
    await refuse('ci', 'inxt publish mysite other', /the key ci is not for other/)
    await refuse('ci', 'echo x | inxt secret set A mysite', /the key ci lacks the scope "secrets"/)
    await refuse('ci', 'inxt key new more --site mysite', /the key ci is for programs/)
    await refuse('ada', 'inxt key new ci --site mysite', /there is a key with the name ci already/)
    tokens.set('cut', tokens.get('ci')!.slice(0, -2))
    await refuse('cut', 'inxt sites', /INXT_KEY is not a complete key token/)
    const { token } = await json<NewKey>('ada', 'inxt key new app --all-sites --scope secrets,values,purge')
    tokens.set('app', token)
    await succeed('app', 'echo x | inxt secret set A mysite && inxt purge mysite --all')
    assert.equal(
      await succeed('app', 'printf v | inxt kv put k mysite >/dev/null; inxt kv get k mysite'),
      'v',
    )
    await refuse('app', 'inxt rollback mysite', /the key app lacks the scope "publish"/)
  })

  test('the list has all kinds of keys, and a revocation names the live version', async () => {
    await succeed('ada', 'inxt key deploy new mysite')
    const steps = await guide('List and revoke keys')
    const [list, revoke] = steps.map(({ command }) => command)
    assertOutput(steps[0]!, await succeed('ada', list!))
    const { keys, warnings } = await json<KeyList>('ada', list!)
    assert.deepEqual(warnings, [])
    assert.deepEqual(
      keys.map(({ name, madeBy, untilAt, usedAt }) => [name, madeBy, untilAt !== null, usedAt !== null]),
      [
        ['ci', 'bob', true, true],
        ['app', 'ada', false, true],
        ['deploy:mysite', 'ada', false, false],
      ],
    )
    const [{ cid } = { cid: '' }] = await json<DescribedVersion[]>('ada', 'inxt history mysite')
    const { liveVersions, unconfirmedEdges } = await json<RevokedKey>('bob', revoke!)
    assert.deepEqual([liveVersions, unconfirmedEdges], [[{ site: 'mysite', cid }], []])
    await refuse('ci', 'inxt rollback mysite', /the key ci was revoked/)
    assert.equal(await page(), 'by ci')
    assert.equal((await json<RevokedKey>('bob', revoke!)).isChanged, false)

    await succeed('bob', 'inxt key pin mysite')
    assert.match(await succeed('ada', list!), /pin:mysite .* bob/)
    for (const kind of ['deploy', 'pin', 'purge', 'redis'])
      assert.equal((await json<RevokedKey>('bob', `inxt key revoke ${kind}:mysite`)).isChanged, true)
    const left = await json<KeyList>('ada', 'inxt key list --site mysite')
    assert.deepEqual([left.keys.map(({ name }) => name), left.revocations], [['app'], { purge: 1, redis: 1 }])
    assert.equal(await page(), 'by ci')
  })

  test('a key returns to the private code of a colleague, which reads the secret of another', async () => {
    for (const who of ['ada', 'bob']) {
      await mkdir(join(folder, who, 'api', 'functions'), { recursive: true })
      const code = `export default { fetch: (_, env) => new Response('${who} ' + env.WORD) }`
      await writeFile(join(folder, who, 'api', 'functions', 'index.js'), code)
      await writeFile(join(folder, who, 'api', '_functions.json'), '{}')
      await succeed(who, 'inxt publish api api')
    }
    await succeed('bob', 'echo sesame | inxt secret set WORD api')
    tokens.set('all', (await json<NewKey>('bob', 'inxt key new all --all-sites')).token)
    await succeed('all', 'inxt rollback api')
    await until('the function answers', 60_000, async () => (await page('api')) === 'ada sesame' || undefined)
    const { liveVersions } = await json<RevokedKey>('all', 'inxt key revoke all')
    assert.deepEqual(
      liveVersions.map(({ site }) => site),
      ['api'],
    )
  })

  test('a key for a domain changes its records, and has a TSIG key', async () => {
    await succeed('ada', 'inxt domain claim example.test mysite')
    const { token, tsig, warnings } = await json<NewKey>('bob', 'inxt key new acme --domain example.test')
    assert.deepEqual([tsig?.algorithm, warnings], ['hmac-sha256', []])
    tokens.set('acme', token)
    await succeed('acme', 'inxt domain dns set example.test note TXT hello')
    await succeed('ada', 'inxt key dns add example.test old')
    assert.match(await succeed('bob', 'inxt key list'), /dns:example\.test\/old .* ada/)
    await succeed('bob', 'inxt key revoke dns:example.test/old && inxt key revoke acme')
    await refuse('acme', 'inxt domain dns set example.test note TXT again', /the key acme was revoked/)
    assert.doesNotMatch(await succeed('bob', 'inxt key list'), /acme|\/old/)
  })

  async function runProgram(who: string, text: string): Promise<string> {
    const library = pathToFileURL(join(projectRoot, 'client', 'inxt.ts')).href
    await mkdir(join(folder, who, 'site'), { recursive: true })
    await writeFile(join(folder, who, 'site', 'index.html'), 'by the library')
    await writeFile(join(folder, who, 'program.mjs'), text.replace("'inxt'", `'${library}'`))
    return succeed(who, `'${process.execPath}' program.mjs`)
  }

  test('programs use the library as a member and with a key', async () => {
    const asMember = `import * as inxt from 'inxt'
      const { name } = await inxt.joinNetwork({ invitation: '${invitation}', member: 'ada' })
      const network = await inxt.openNetwork(name)
      await inxt.publish('site', 'scripted', { network })
      const shop = { network, site: 'scripted', database: 'shop' }
      await inxt.importDatabase({ ...shop, sql: "CREATE TABLE items (name); INSERT INTO items VALUES ('tea');" })
      const object = { network, site: 'scripted', bucket: 'files', key: 'a/b' }
      await inxt.putObject({ ...object, bytes: Buffer.from('stored') })
      await inxt.putValue({ ...object, value: Buffer.from('kept') })
      const { token } = await inxt.createKey({ network, name: 'saver', sites: ['scripted'], scopes: ['values'] })
      console.log(JSON.stringify({
        token,
        value: Buffer.from(await inxt.getValue(object)).toString(),
        hasKey: JSON.stringify(await inxt.listKeys({ network })).includes('"saver"'),
        rows: (await inxt.queryDatabase({ ...shop, sql: 'SELECT name FROM items' })).rows,
        object: Buffer.from(await inxt.getObject(object)).toString(),
        hasSite: (await inxt.listSites({ network })).some(site => site.name === 'scripted'),
        hasBob: JSON.stringify(await inxt.listMembers({ network })).includes('"bob"'),
        refusals: [
          await inxt.inviteMember({ network, role: 'publisher' }).catch(error => error.code),
          await inxt.openKey('inxtk1_cut').catch(error => error instanceof inxt.Fault && error.code),
        ],
      }))`
    const { token, ...seen } = JSON.parse(await runProgram('ada', asMember))
    assert.deepEqual(seen, {
      value: 'kept',
      hasKey: true,
      rows: [['tea']],
      object: 'stored',
      hasSite: true,
      hasBob: true,
      refusals: ['access/denied', 'config/invalid'],
    })
    assert.equal(await page('scripted'), 'by the library')
    tokens.set('saver', token)
    const manual = await readFile(join(projectRoot, 'docs', 'publishing', 'library.md'), 'utf8')
    const [, example] = /^## Authentication.*?^```js\n(.*?)^```/ms.exec(manual)!
    await runProgram('saver', example!.replace('mysite', 'scripted'))
    assert.match(await readFile(join(folder, 'saver', 'shop.sql'), 'utf8'), /INSERT INTO .*'tea'/s)
    const withDomain = `import * as inxt from 'inxt'
      import { writeFileSync } from 'node:fs'
      const at = { network: await inxt.openNetwork('cdn.test'), domain: 'scripted.test' }
      const { servers } = await inxt.claimDomain({ ...at, site: 'scripted' })
      const note = { ...at, name: 'note', type: 'TXT' }
      await inxt.addRecord({ ...note, data: 'one' })
      await inxt.setRecord({ ...note, data: 'two' })
      await inxt.undoRecordChange(at)
      writeFileSync('zone', (await inxt.exportRecords(at)).zoneFile, 'latin1')
      await inxt.removeRecord(note)
      const left = (await inxt.listRecords(note)).records.length
      await inxt.importDomain({ ...at, file: 'zone', unsigned: true })
      console.log(JSON.stringify({
        servers: servers.length,
        left,
        data: (await inxt.listRecords(note)).records.map(({ data }) => data),
        last: (await inxt.listRecordChanges({ ...at, count: 2 })).changes.map(({ by, note }) => by + ' ' + note),
        needsText: /TXT/.test((await inxt.checkDomain(at)).problems.join()),
        isReleased: (await inxt.releaseDomain(at)).transaction !== undefined,
      }))`
    assert.deepEqual(JSON.parse(await runProgram('ada', withDomain)), {
      servers: 2,
      left: 0,
      data: ['"one"'],
      last: ['ada import', 'ada remove'],
      needsText: false,
      isReleased: true,
    })
    const revoking = `import { openNetwork, revokeKey } from 'inxt'
      await revokeKey({ network: await openNetwork('cdn.test'), name: 'saver' })`
    await runProgram('ada', revoking)
    await refuse('saver', `'${process.execPath}' program.mjs`, /revoked/)
  })

  test('a program changes the data, the secrets and the deploy key of a site', async () => {
    const program = `import * as inxt from 'inxt'
      import { readFile } from 'node:fs/promises'
      const site = { network: await inxt.openNetwork('cdn.test'), site: 'scripted' }
      const object = { ...site, bucket: 'files', key: 'a/b' }
      await inxt.downloadObject({ ...object, file: 'copy' })
      const keys = async () => [(await inxt.listValues(site)).keys, (await inxt.listObjects(object)).objects]
      const before = (await keys()).flat().map(({ key }) => key)
      await inxt.deleteValue(object)
      await inxt.deleteObject(object)
      await inxt.setSecrets({ ...site, values: { GONE: 'a', KEPT: async () => 'b' }, isPreview: true })
      await inxt.deleteSecret({ ...site, key: 'GONE', isPreview: true })
      const { address } = await inxt.createDeployKey({ ...site, file: 'deploy.json', scopes: ['logs'] })
      const [listed] = await inxt.listDeployKeys(site)
      const { revoked } = await inxt.revokeDeployKey(site)
      console.log(JSON.stringify({
        copy: await readFile('copy', 'utf8'),
        keys: [before, (await keys()).flat()],
        secrets: (await inxt.listSecrets(site)).map(({ key, isPreview }) => [key, isPreview]),
        deployKey: [listed.address === address, listed.scopes, revoked === address, await inxt.listDeployKeys(site)],
      }))`
    assert.deepEqual(JSON.parse(await runProgram('ada', program)), {
      copy: 'stored',
      keys: [['a/b', 'a/b'], []],
      secrets: [['KEPT', true]],
      deployKey: [true, ['logs'], true, []],
    })
  })

  test('the program of an administrator invites, changes a role, and removes only what it approves', async () => {
    await succeed('ada', `inxt network role ada administrator --data ${edgeData}`)
    assert.match((await run('ada', 'inxt network role ada viewer')).stderr, /ada is the last administrator/)
    await succeed('bob', 'inxt key new doomed --site mysite')
    const program = `import * as inxt from 'inxt'
      const team = { network: await inxt.openNetwork('cdn.test') }
      const made = []
      for (const role of ['publisher', 'edge', 'administrator']) made.push(await inxt.inviteMember({ ...team, role }))
      const open = async () => (await inxt.listMembers(team)).invitations.map(({ id }) => id)
      const before = await open()
      await inxt.revokeInvitation({ ...team, id: made[0].id })
      const left = await open()
      const bob = { ...team, member: 'bob' }
      const { after } = await inxt.setRole({ ...bob, role: 'publisher', sites: ['mysite'] })
      const { keys } = await inxt.previewRemoval(bob)
      const refusal = await inxt.removeMember(bob).catch(error => error.code)
      await inxt.removeMember({ ...bob, approve: async ({ member }) => member.name === 'bob' })
      console.log(JSON.stringify({
        uses: made.map(({ uses }) => uses),
        ended: before.filter(id => !left.includes(id)).map(id => id === made[0].id),
        sites: after.sites,
        isKeyNamed: keys.some(({ name }) => name === 'doomed'),
        refusal,
        hasBob: (await inxt.listMembers(team)).members.some(({ name }) => name === 'bob'),
        last: (await inxt.listChanges({ ...team, limit: 1 })).changes.map(({ by, what }) => by + ' ' + what).join(),
      }))`
    const { last, ...seen } = JSON.parse(await runProgram('ada', program))
    assert.deepEqual(seen, {
      uses: [20, 20, 1],
      ended: [true],
      sites: ['mysite'],
      isKeyNamed: true,
      refusal: 'input/declined',
      hasBob: false,
    })
    assert.match(last, /^ada removed .*bob/)
  })
})
