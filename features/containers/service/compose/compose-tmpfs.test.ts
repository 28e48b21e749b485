import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readCompose } from './compose-file.ts'

const optionsOf = (keys: string) =>
  readCompose(`services: { web: { image: x, ports: [80], ${keys} } }`, {}).services[0]!.tmpfsOptions

test('both forms of a tmpfs keep their options', () => {
  const common = { path: '/a', sizeBytes: 8 * 1024 ** 2, mode: 0o1770 }
  assert.deepEqual(optionsOf('tmpfs: ["/a:rw,exec,noexec,size=8M,mode=1770,uid=70,gid=0", /b]'), [
    { ...common, uid: 70, gid: 0, flags: ['noexec'] },
  ])
  for (const mode of ['0o1770', '01770', '1016', '"01770"'])
    assert.deepEqual(
      optionsOf(
        `volumes: [{ type: tmpfs, target: /a, read_only: true, tmpfs: { size: 8m, mode: ${mode} } }]`,
      ),
      [{ ...common, flags: ['ro'] }],
      mode,
    )
  assert.equal(optionsOf('tmpfs: /a'), undefined)
})

test('an option that cannot be applied is named', () => {
  for (const word of ['suid', 'size=much', 'mode=888', 'uid=70000', 'uid=www'])
    assert.throws(() => optionsOf(`tmpfs: "/a:${word}"`), new RegExp(`web.tmpfs: /a cannot have ${word}`))
})
