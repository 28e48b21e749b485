// The free memory as the files of both cgroup versions state it.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { measureMemory } from './free-memory.ts'

const measured = (files: Record<string, string>) =>
  measureMemory(path => ({ '/proc/meminfo': 'MemFree: 1 kB\nMemAvailable:   10 kB\n', ...files })[path] ?? '')

test('without a limit, the available memory of the machine counts', () => {
  const unlimited = { '/proc/self/cgroup': '0::/a\n', '/sys/fs/cgroup/a/memory.max': 'max\n' }
  assert.equal(measured(unlimited).freeBytes, 10_240)
  assert.equal(measureMemory(() => '').freeBytes, Infinity)
})

test('the limit of a parent cgroup counts, and its page cache is free', () => {
  const state = measured({
    '/proc/self/cgroup': '0::/team.slice/edge.service\n',
    '/sys/fs/cgroup/team.slice/memory.max': '4000\n',
    '/sys/fs/cgroup/team.slice/memory.current': '3900\n',
    '/sys/fs/cgroup/team.slice/memory.stat': 'file 2000\nshmem 500\ninactive_file 1000\nactive_file 500\n',
  })
  assert.deepEqual(state, { totalBytes: 4000, freeBytes: 1600 })
})

test('a container with cgroup v1 finds its limit at the root of the mount', () => {
  const state = measured({
    '/proc/self/cgroup': '4:memory:/docker/1\n0::/\n',
    '/sys/fs/cgroup/memory/memory.limit_in_bytes': '4000\n',
    '/sys/fs/cgroup/memory/memory.usage_in_bytes': '3000\n',
    '/sys/fs/cgroup/memory/memory.stat': 'inactive_file 7\ntotal_inactive_file 200\n',
  })
  assert.deepEqual(state, { totalBytes: 4000, freeBytes: 1200 })
})
