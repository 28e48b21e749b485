// What a container cannot show: a server under the AppArmor and cgroup v2 of Debian 13's own kernel.

import assert from 'node:assert/strict'
import { mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { until } from '../harness/processes.ts'
import { enterPrivateNetwork } from '../private-network.ts'
import { removeFolder } from '../remove-folder.ts'
import { runInSystem } from './empty-system.ts'
import { createServerSystem, type Guest, hostingPackages } from './guest.ts'
import { assertAllFollowed, follow } from './manual.ts'
import { next, version } from './releases.ts'
import { checksApplications, keepsNotes, setUp, status, writeSites } from './sample-sites.ts'
import { bootVirtualMachine } from './virtual-guest.ts'

enterPrivateNetwork()

const folder = await mkdtemp(join(tmpdir(), 'inxt-installation-'))
const system = join(folder, 'system')
let guest: Guest
let notes: string[]

async function runsUnderProfile(): Promise<void> {
  await keepsNotes(notes)
  assert.match(await guest.run('cat /proc/$(pgrep -n workerd)/attr/current'), /^inxt-edge /)
  const { functions, stores } = await until(
    'the sandboxes are tried',
    120_000,
    async () => (await status()).sandbox,
  )
  assert.ok(functions.works && stores.works, `${functions.what}; ${stores.what}`)
}

describe('a server with AppArmor and cgroup v2', () => {
  before(async () => {
    await createServerSystem(system)
    await writeSites(join(system, 'srv'))
    // Under emulation, apt would take minutes for these.
    await runInSystem(system, `apt-get install ${hostingPackages} /srv/inxt_${version}_amd64.deb`)
    guest = await bootVirtualMachine(system)
    assert.equal(await guest.run('stat -f -c %T /sys/fs/cgroup; aa-enabled'), 'cgroup2fs\nYes')
  })
  after(async () => {
    await guest?.[Symbol.asyncDispose]()
    await removeFolder(folder)
  })

  test('runs a function under our profile, a store and an application', async () => {
    notes = await setUp(guest)
    await runsUnderProfile()
  })

  test('keeps them when the profile is installed by hand', async () => {
    await follow('Supported systems', guest.run)
    await runsUnderProfile()
  })

  test('keeps them through an upgrade with a strict umask', async () => {
    await follow('Upgrade', line => checksApplications(guest, `umask 027; ${line}`), /apt/)
    assert.equal((await status()).version, next)
    await runsUnderProfile()
  })

  test('keeps them through a reboot', async () => {
    await guest.reboot()
    await runsUnderProfile()
  })
})

test('every command of its sections has run', () => assertAllFollowed('kernel'))
