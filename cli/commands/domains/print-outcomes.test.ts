import assert from 'node:assert/strict'
import { test } from 'node:test'
import { quiet } from '../../terminal.ts'
import { printOutcomes } from './print-outcomes.ts'

test('the name of a file cannot add a line to the list', () => {
  const lines: string[] = []
  const outcome = { subject: 'x\n  ✔ example.com', isGood: false, text: 'has no DNS records', details: [] }
  printOutcomes({ ...quiet, line: (text = '') => void lines.push(text) }, [outcome])
  assert.match(lines.join(''), /^ {2}✖ x[^\n]*has no DNS records$/)
})
