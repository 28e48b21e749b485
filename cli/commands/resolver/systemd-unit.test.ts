import assert from 'node:assert/strict'
import { dirname } from 'node:path'
import { test } from 'node:test'
import { shippedUnit } from '../edge/systemd-service.ts'
import { servicePaths } from './installed-paths.ts'
import { hasOwnCommand, isInstalledUnit, resolverUnit, resolverUnitText } from './systemd-unit.ts'

const shipped = await shippedUnit(resolverUnit)
const unitFor = (...program: string[]): string => resolverUnitText(shipped, program, '1.0.0')
const lineOf = (text: string, name: string) => RegExp(`^${name}=(.*)$`, 'm').exec(text)?.[1]

test('the unit starts the running Node.js, and sees no home folder', () => {
  const text = unitFor('/usr/lib/node 24/node', '/usr/lib/node_modules/inxt/cli/inxt.mjs')
  assert.equal(
    lineOf(text, 'ExecStart'),
    '"/usr/lib/node 24/node" /usr/lib/node_modules/inxt/cli/inxt.mjs resolver --listen 127.0.0.1:53',
  )
  assert.deepEqual([lineOf(text, 'ProtectHome'), lineOf(text, 'BindReadOnlyPaths')], ['yes', undefined])
})

test('of a hidden folder, the service sees only Node.js and the packages', () => {
  const nvm = unitFor('/run/user/1/bin/node', '/run/user/1/lib/node_modules/inxt/cli/inxt.mjs')
  assert.equal(lineOf(nvm, 'ProtectHome'), 'tmpfs')
  assert.equal(lineOf(nvm, 'BindReadOnlyPaths'), '/run/user/1/bin/node /run/user/1/lib/node_modules')
  assert.equal(lineOf(unitFor('/usr/bin/node', '/tmp/inxt/cli/inxt.mjs'), 'BindReadOnlyPaths'), '/tmp/inxt')
})

test('an installed unit has a fixed user and closed folders, and runs nothing as root', () => {
  const text = unitFor('/bin/inxt')
  assert.deepEqual(
    ['User', 'StateDirectoryMode', 'CacheDirectoryMode'].map(name => lineOf(text, name)),
    ['inxt-dns', '0700', '0700'],
  )
  assert.doesNotMatch(text, /DynamicUser|^Exec\w+=-?[+!]/m)
  // Release 0.6.0 installs the shipped unit at an upgrade, and creates no user.
  assert.deepEqual([lineOf(shipped, 'DynamicUser'), lineOf(shipped, 'User')], ['yes', undefined])
})

test('a copied unit is replaced only if no option is lost', () => {
  assert.deepEqual([unitFor('/bin/inxt'), shipped].map(isInstalledUnit), [true, false])
  const withGateway = shipped.replace('127.0.0.1:53', '127.0.0.1:53 --gateway')
  assert.deepEqual([shipped, '', withGateway].map(hasOwnCommand), [false, false, true])
})

test('commands edit the file that the service reads', () => {
  assert.equal(`/var/lib/${lineOf(shipped, 'StateDirectory')}`, servicePaths.state)
  assert.equal(`${lineOf(shipped, 'Environment=XDG_CONFIG_HOME')}/inxt`, dirname(servicePaths.configuration))
})
