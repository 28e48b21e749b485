import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { service } from '../../../client/server/usual-paths.ts'
import { newUserArgs, unitText } from './systemd-service.ts'

const shipped = readFileSync(new URL('../../../deploy/systemd/inxt-edge.service', import.meta.url), 'utf8')

test('the unit of a release archive is the shipped one', () => {
  assert.equal(unitText(shipped, ['/opt/inxt/current/bin/inxt'], service), shipped)
})

test('other paths are quoted, and another data folder is writable', () => {
  const text = unitText(shipped, ['/usr/bin/node', '/opt/a $b/inxt.mjs'], {
    data: '/srv/100%',
    config: service.config,
  })
  assert.deepEqual(text.match(/^(ExecStart|ReadWritePaths)=.*/gm), [
    'ExecStart=/usr/bin/node "/opt/a $$b/inxt.mjs" edge --data "/srv/100%%" --config /etc/inxt/edge.json',
    'ReadWritePaths="/srv/100%%"',
  ])
})

test('the user of the service takes a group that an earlier installation has left', () => {
  assert.match(newUserArgs('/data', true).join(' '), /^--system --gid inxt --home-dir \/data /)
  assert.match(newUserArgs('/data', false).join(' '), /^--system --user-group --home-dir \/data /)
})
