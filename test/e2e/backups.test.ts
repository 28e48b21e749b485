// The recipes for backups in docs/operating/, with restic and a running private network of one edge.

import assert from 'node:assert/strict'
import { chown, mkdir, readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { writeWhole } from '../../base/io/file.ts'
import { unpackBackup } from '../../cli/backups/unpacked-backup.ts'
import { checkBackups } from '../../cli/commands/backups/check-backups.ts'
import { firstUser } from '../../features/containers/service/privileged/container-users.ts'
import { VolumeDisk } from '../../features/containers/service/privileged/volume-disk.ts'
import { inxtPath, type Ran, ran } from '../harness/processes.ts'
import { assertOutput, type Step, stepsIn } from '../manual/examples.ts'
import { toolsMissing } from '../tools.ts'
import { type CommandProcess, startCommandProcess } from './command-process.ts'
import { startTeamNetwork, type TeamEdge, type TeamNetwork } from './team-network.ts'

const keys = [
  'a',
  'a/b',
  'c/d',
  'c',
  '../out',
  '/e//f/',
  '.inxt-objects.json',
  'é'.repeat(300),
  'empty',
  'large',
]
const worker = `export default { async fetch(request, { FILES }) {
  const found = []
  for (const key of ${JSON.stringify(keys)}) {
    const httpMetadata = { contentType: 'text/x', cacheControl: 'private', cacheExpiry: new Date(2e12) }
    const body = key.repeat({ empty: 0, large: 3e5 }[key] ?? 1)
    if (request.method === 'PUT') await FILES.put(key, body, { httpMetadata, customMetadata: { key } })
    if (request.method === 'DELETE') await FILES.delete(key)
    const one = await FILES.head(key)
    if (one) found.push([one.etag, one.httpMetadata, one.customMetadata])
  }
  return Response.json(found)
} }`
const site = {
  'index.html': 'the shop',
  '.hidden': 'on purpose',
  '_functions.json': JSON.stringify({ buckets: { FILES: 'uploads' }, databases: { DB: { name: 'main' } } }),
  'functions/objects.js': worker,
}
const recipe = (section: string): Promise<Step[]> => stepsIn('operating/backups.md', section)
const skip = (process.getuid?.() !== 0 && 'needs root') || toolsMissing('restic', 'bwrap', 'curl')

describe('backups of a running edge', { skip }, () => {
  const stack = new AsyncDisposableStack()
  let [network, edge, commands] = [] as unknown as [TeamNetwork, TeamEdge, CommandProcess]
  let [objects, records, claimed] = ['', '', '']
  const at = (path: string): string => join(network.folder, path)
  const output = ({ code, stdout, stderr }: Ran): string =>
    code === 0 ? stdout : assert.fail(stdout + stderr)
  /** Paths that begin with ./ are in the folder of the test. */
  const run = (line: string, ...more: string[]): Promise<Ran> =>
    commands.run([...line.split(' ').map(word => (word.startsWith('./') ? at(word) : word)), ...more], {
      XDG_CONFIG_HOME: at('ada'),
      XDG_CACHE_HOME: at('ada'),
    })
  const inxt = (line: string, ...more: string[]): Promise<string> => run(line, ...more).then(output)
  const sql = (text: string): Promise<string> => inxt('db query --database main', text, 'shop')
  const visit = async (path: string, method = 'GET'): Promise<string> =>
    output(
      await ran('curl', [
        '-sSfX',
        method,
        '-H',
        'Host: shop.cdn.test',
        `http://${edge.address}:${edge.httpPort}${path}`,
      ]),
    )

  /** Runs lines with a folder for units of their own, and a systemctl that does nothing. */
  function shell(...lines: string[]): Promise<Ran> {
    const script = `mount -nt tmpfs none /run; mount -nt tmpfs none /etc/systemd; mkdir -p /run/systemd/system
      ln -s /bin/true /run/systemctl; export PATH=/run:$PATH HOME=$PWD/server
      sudo() { "$@"; }; inxt() { '${process.execPath}' '${inxtPath}' "$@"; }
      ${lines.join('\n')}`
      .replaceAll('edge backup', `$& --data ${edge.data}`)
      .replace(/sftp:\S+/, at('repository'))
      .replaceAll('/etc/restic-password', at('password'))
    return ran('unshare', ['--mount', 'bash', '-eo', 'pipefail', '-c', script], { cwd: network.folder })
  }

  before(async () => {
    network = await startTeamNetwork(1, stack)
    edge = network.edges[0]!
    commands = stack.adopt(startCommandProcess(), one => one.stop())
    await inxt(`network join ${network.invitation} --as ada`)
    for (const [path, text] of Object.entries(site)) await writeWhole(at(`site/${path}`), text)
    await inxt('publish ./site shop --hidden')
    objects = await visit('/objects', 'PUT')
    assert.equal(JSON.parse(objects).length, keys.length)
    await sql("CREATE TABLE orders (item); INSERT INTO orders VALUES ('tea')")
    claimed = await inxt(`domain claim example.com shop --yes --roots ${network.rootAddress}`)
    await inxt('domain dns add example.com note TXT kept')
    records = await inxt('domain dns list example.com')
  })
  after(() => stack.disposeAsync())

  test('doctor asks for a backup, and the commands of a new team print what the tutorial shows', async () => {
    const example = async (section: string) => (await stepsIn('operating/tutorial.md', section))[0]!
    const assertShown = (step: Step, text: string): void =>
      assertOutput(step, text.replaceAll('shop', 'mysite').replaceAll(network.suffix, 'cdn.example.org'))
    const [doctor] = await stepsIn('operating/monitoring.md', 'Health checks')
    assertShown(doctor!, await inxt(`doctor --roots ${network.rootAddress} --data ${edge.data}`))
    assertShown(await example('Connect a domain'), claimed)
    for (const step of [await example('Invite'), await example('Add a build server')]) {
      const words = step.command.replace('inxt ', '').replace('mysite', 'shop')
      const { stdout, stderr } = await run(`${words} --data ${edge.data}`)
      assertShown(step, stdout + stderr)
    }
  })

  test('restic gets scheduled backups, and no snapshot of a failed one', async () => {
    const state = async () => (await checkBackups(edge.data, true, Date.now()))[0]!.state
    assert.equal(await state(), 'warning')
    const steps = await recipe('Encrypted and remote, with restic')
    const printed = output(
      await shell(
        ...steps.map(({ command }) => command),
        `ln -s unmounted ${edge.data}/evidence-disk`,
        `sh -c "$(sed -n 's/^ExecStart=//p' /etc/systemd/system/inxt-backup.service)" 2>&1 && exit 1`,
        `rm ${edge.data}/evidence-disk`,
        '$restic dump latest inxt.tar >inxt-backup.tar.gz',
      ),
    )
    assert.match(
      printed,
      /site +shop\n +database +shop\/main\n +bucket +shop\/uploads\n +zone +example.com\n/,
    )
    assert.match(
      JSON.parse(await readFile(join(edge.data, 'backup-schedule.json'), 'utf8')).failure,
      /evidence-disk/,
    )
    assert.equal((await readdir(at('repository/snapshots'))).length, 1)
    assert.equal(await state(), 'ok')
  })

  test('a database, a bucket, a zone and a site are taken out and put back', async () => {
    await sql('DROP TABLE orders')
    assert.equal(await visit('/objects', 'DELETE'), '[]')
    await inxt('domain dns remove example.com note TXT')
    await writeWhole(at('wrong/index.html'), 'wrong')
    await inxt('publish ./wrong shop --yes')
    let advice = ''
    for (const step of await recipe('Restore a database, bucket, zone or site')) {
      const words = step.command.replace('inxt ', '').replace('inxt-backup', './$&')
      const printed = await inxt(words + (words.startsWith('domain') ? ' --yes' : ''))
      assertOutput(step, printed.replaceAll(at('/'), './'))
      if (words.startsWith('edge')) advice = printed
      else assert.ok(advice.includes(words.replace('./', at('/'))), advice)
    }
    assert.match(advice, /--hidden/)
    output(await ran('diff', ['-r', at('site'), at('shop')]))
    assert.deepEqual([await visit('/'), await visit('/objects')], [site['index.html'], objects])
    assert.match(await sql('SELECT item FROM orders'), /tea/)
    assert.equal(await inxt('domain dns list example.com'), records)
    assert.match((await run('edge extract ./inxt-backup.tar.gz site shop ./site')).stderr, /exists already/)
  })

  test('objects that a backup lacks are named', async () => {
    const { code, stdout } = await shell(
      'inxt edge backup - --no-content | inxt edge extract - bucket shop part --json',
    )
    assert.deepEqual([code, JSON.parse(stdout).lost], [1, keys.filter(key => key !== 'empty').sort()])
  })

  test('a volume is taken out, with the owners of its files', { skip: toolsMissing('btrfs') }, async t => {
    await inxt(`edge backup ./owners.tar.gz --data ${edge.data}`)
    const { tenures } = await unpackBackup(at('owners.tar.gz'), false, stack)
    const disk = new VolumeDisk(join(edge.data, 'hosting/volumes', tenures.keyOf('shop')))
    t.after(() => disk.delete())
    await disk.restore(2 ** 25)
    for (const name of ['data', 'logs']) {
      const file = join(await disk.volume(name, mkdir), 'rows')
      await writeWhole(file, `the ${name}`)
      await chown(file, firstUser + 70, firstUser + 71)
    }
    await disk.add({ epoch: 1, index: 1, members: ['self'] })
    const [extract, restore] = await recipe('Restore a volume')
    const printed = output(
      await shell(
        'mkdir volumes; cd volumes; inxt edge backup - >inxt-backup.tar.gz',
        `${extract!.command} >extracted`,
        'tar --numeric-owner -tvf data.tar; tar -xOf data.tar',
        '! inxt edge extract - volume shop other.tar <inxt-backup.tar.gz 2>&1',
      ),
    )
    const extracted = await readFile(at('volumes/extracted'), 'utf8')
    assertOutput(extract!, extracted)
    assert.ok(extracted.includes(restore!.command), extracted)
    assert.match(printed, /70\/71 .* \.\/rows\nthe data.*no volume shop, but shop\/data, shop\/logs/s)
    assert.match(
      await inxt('edge contents ./volumes/inxt-backup.tar.gz'),
      /volume +shop\/data\n +volume +shop\/logs/,
    )
  })

  test('a restore beside the running original is refused, and leaves nothing', async () => {
    const spare = edge.address.replace(/1$/, '9')
    for (const more of ['', ` --address ${spare} --listen ${spare} --original-is-gone`]) {
      assert.match(
        (await run(`edge restore ./inxt-backup.tar.gz --data ./copy${more}`)).stderr,
        /still runs at/,
      )
      assert.deepEqual(await readdir(at('copy')), [])
    }
  })

  test('a deleted file is listed, and repaired from the backup', async () => {
    await network.kill(edge)
    await rm(join(edge.data, 'stores.sqlite'))
    for (const step of await recipe('Repair')) {
      if (step.command.includes('systemctl')) continue
      const words = step.command.replace('sudo inxt ', '').replace('inxt-backup', './$&')
      assertOutput(step, (await run(`${words} --data ${edge.data} --yes`)).stdout)
    }
  })
})
