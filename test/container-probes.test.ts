// The health check of the Compose file and the readiness probe of the manifests, against a real admin interface.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { parse } from 'yaml'
import { silentLog } from '../base/io/log.ts'
import { settingsFrom } from '../config/merge-settings.ts'
import { openAdmin } from '../daemon/admin/admin.ts'
import type { Lifecycle } from '../daemon/admin/edge-phase.ts'
import { freePorts, temporaryFolder } from './harness/place.ts'
import { projectRoot, ran } from './harness/processes.ts'

const readYaml = (path: string) => parse(readFileSync(join(projectRoot, 'deploy', path), 'utf8'))
const [podContainer] = readYaml('kubernetes/edge.yaml').spec.template.spec.containers
const composeService = readYaml('container/compose.yaml').services.edge

const scripts: Record<string, string> = {
  Kubernetes: podContainer.readinessProbe.exec.command.at(-1),
  Compose: composeService.healthcheck.test.at(-1).replaceAll('$$', () => '$'),
}

for (const [platform, script] of Object.entries(scripts))
  test(`the probe of ${platform} follows the settings of the admin interface`, async () => {
    await using stack = new AsyncDisposableStack()
    process.env['container'] = 'oci'
    stack.defer(() => void delete process.env['container'])
    const folder = await temporaryFolder('probes', stack)
    const lifecycle: Lifecycle = { phase: 'starting', status: undefined }
    const open = (values: object): Promise<void> => {
      const settings = settingsFrom([
        { source: 'test', values: { 'edge.address': '203.0.113.1', ...values } },
      ])
      return openAdmin({ settings, folder, log: silentLog, stack }, lifecycle)
    }
    const passes = async (): Promise<boolean> =>
      (await ran('bash', ['-ec', script.replace('/var/lib/inxt', folder)])).code === 0

    const [port] = await freePorts(1)
    await open({ 'admin.address': '127.0.0.2', 'admin.port': port })
    assert.equal(await passes(), false)
    lifecycle.phase = 'serving'
    assert.equal(await passes(), true)
    lifecycle.findVisitorProblem = async () => 'HTTPS fails'
    assert.equal(await passes(), false)

    await open({ 'admin.port': 0 })
    assert.equal(await passes(), false)
    lifecycle.findVisitorProblem = async () => undefined
    assert.equal(await passes(), true)
    const probePort = readFileSync(join(folder, 'admin-address'), 'utf8').trim()
    assert.equal((await fetch(`http://${probePort}/log-level`)).status, 404)
  })
