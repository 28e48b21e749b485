// Lets a devnet inject faults into its edges. Only `inxt devnet` makes Node.js load this file, before the program.
//
// The faults are loaded with the first order, so an edge costs no more until then. This file is plain JavaScript because
// it runs before the compile cache is enabled, when TypeScript would load the type stripper.

// Child processes would inherit the option, and have IPC channels of their own.
process.execArgv = process.execArgv.filter(option => !option.startsWith('--import='))

let loading
process.on('message', order => {
  loading ??= import('./obey.ts')
  loading.then(({ obey }) => obey(order))
})
