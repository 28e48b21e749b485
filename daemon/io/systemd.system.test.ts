import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { test } from 'node:test'
import { missingAddOns } from '../../base/io/native-addon.ts'
import { feedWatchdog } from './systemd.ts'

const skip = missingAddOns().length > 0 && 'the add-ons are missing'
/** Node.js has no datagrams over UNIX sockets. */
const receiver = `
import socket, sys
own = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
own.bind('\\0' + sys.argv[1])
print('listening', flush=True)
while True: print(own.recv(100).decode(), flush=True)`

test('the watchdog is fed ten times within its limit', { skip }, async t => {
  const name = `inxt-watchdog-${process.pid}`
  const systemd = spawn('python3', ['-c', receiver, name], { stdio: ['ignore', 'pipe', 'inherit'] })
  t.after(() => systemd.kill())
  const lines = createInterface(systemd.stdout)[Symbol.asyncIterator]()
  await lines.next()
  t.mock.timers.enable({ apis: ['setInterval'] })
  feedWatchdog({ NOTIFY_SOCKET: `@${name}`, WATCHDOG_USEC: '50000000' })
  for (let i = 0; i < 10; i++) {
    t.mock.timers.tick(5000)
    assert.equal((await lines.next()).value, 'WATCHDOG=1')
  }
})
