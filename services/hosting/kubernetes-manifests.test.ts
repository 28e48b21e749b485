import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readCompose } from './compose/compose-file.ts'
import { manifestsOf } from './kubernetes-manifests.ts'

test('a Compose file becomes a Deployment without privileges, and a Service', () => {
  const text = `
services:
  web: { image: "example/web:1", ports: ["8080:80"], command: serve, cpus: 0.5, mem_limit: 64m, tmpfs: /data }
  my_store: { build: ./store, environment: { SIZE: 5 } }
x-inxt: { count: 2 }`
  // biome-ignore lint/suspicious/noExplicitAny: manifests have many forms
  const [deployment, service] = manifestsOf('myapp', readCompose(text, {}), 'registry.example') as [any, any]
  assert.equal(deployment.spec.replicas, 2)
  const { containers, hostAliases, volumes } = deployment.spec.template.spec
  const [web, store] = containers
  assert.deepEqual([web.image, store.image], ['example/web:1', 'registry.example/myapp-my_store'])
  assert.deepEqual([web.args, store.env], [['serve'], [{ name: 'SIZE', value: '5' }]])
  assert.deepEqual(web.resources.limits, { cpu: '500m', memory: `${64 * 1024 ** 2}` })
  assert.equal(store.name, 'my-store')
  assert.deepEqual(hostAliases[0].hostnames, ['web', 'my_store'])
  assert.equal(volumes.length, 4)
  for (const { securityContext } of containers)
    assert.deepEqual(securityContext.capabilities, { drop: ['ALL'] })
  assert.deepEqual(service.spec.selector, deployment.spec.template.metadata.labels)
  assert.equal(service.spec.ports[0].targetPort, 80)
})
