// SPDX-License-Identifier: GPL-3.0-or-later
// Adds and works jobs with BullMQ, for queue_faults.py and ../bench/width_queues.py.
//
//   node queue_jobs.cjs LOAD '{"connection": {...}, "jobs": 1000, "atOnce": 20}'
//
// The loads `add`, `work` and `result` print jobs a second. `steady` prints a line for each event.

const { once } = require('node:events');
const { setTimeout: sleep } = require('node:timers/promises');

module.paths.push(`${__dirname}/../../build/redis/node_modules`);
const { Queue, QueueEvents, Worker } = require('bullmq');

const { connection, jobs, atOnce } = JSON.parse(process.argv[3]);
const PAUSE_MS = 50; // In the steady load, it keeps the producer and the worker at about the same rate.
const PATIENCE_MS = 120_000;

const name = `jobs-${process.pid}`;
const mail = (number) => ({ number, to: 'someone@example.org', text: 't'.repeat(100) });
const inLoops = (loop) => Promise.all(Array.from({ length: atOnce }, loop));

async function fill(queue) {
  for (let first = 0; first < jobs; first += 500) {
    const length = Math.min(500, jobs - first);
    await queue.addBulk(Array.from({ length }, (_, index) => ({ name: 'mail', data: mail(first + index) })));
  }
}

function forEachJob(step) {
  let next = 0;
  return inLoops(async () => {
    while (next < jobs) await step(mail(next++));
  });
}

async function printRate(action) {
  const start = performance.now();
  await action();
  console.log(jobs * 1000 / (performance.now() - start));
}

async function ready(part) {
  await part.on('error', fail).waitUntilReady();
  return part;
}

async function add() {
  const queue = await ready(new Queue(name, { connection }));
  await printRate(() => forEachJob((data) => queue.add('mail', data)));
}

async function work() {
  await fill(await ready(new Queue(name, { connection })));
  const worker = await ready(new Worker(name, async () => 1, { connection, concurrency: atOnce, autorun: false }));
  const completed = new Set();
  await printRate(() => new Promise((resolve, reject) => {
    worker.on('completed', (job) => completed.add(job.id).size === jobs && resolve()).run().catch(reject);
  }));
}

async function result() {
  const queue = await ready(new Queue(name, { connection }));
  const events = await ready(new QueueEvents(name, { connection, lastEventId: '0' }));
  await ready(new Worker(name, async () => 1, { connection, concurrency: atOnce }));
  await printRate(() => forEachJob(async (data) => (await queue.add('mail', data)).waitUntilFinished(events)));
}

// Returns the number of jobs that are left when it has become 0, or has not fallen for a long time.
async function drain(queue) {
  let least = Infinity;
  for (let deadline = Date.now() + PATIENCE_MS; least > 0 && Date.now() < deadline; await sleep(500)) {
    const left = await queue.getJobCountByTypes('waiting', 'active', 'delayed').catch(() => least);
    if (left < least) [least, deadline] = [left, Date.now() + PATIENCE_MS];
  }
  return least;
}

// Keeps a backlog of `jobs` until the input ends, and then works it off.
async function steady() {
  const complain = (error) => console.error(new Date(), String(error));
  const queue = new Queue(name, { connection, defaultJobOptions: { removeOnComplete: true } }).on('error', complain);
  await fill(queue);
  console.log('filled', jobs);

  let isOver = false;
  once(process.stdin.resume(), 'end').then(() => { isOver = true; });
  // A wait must be shorter than the socket's timeout. Short locks return the jobs of a lost reply sooner.
  const options = { connection, concurrency: atOnce, drainDelay: 2, lockDuration: 15_000, stalledInterval: 5000 };
  const worker = new Worker(name, async (job) => {
    console.log('work', job.data.number);
    if (!isOver) await sleep(PAUSE_MS);
  }, options).on('error', complain);

  let next = jobs;
  await inLoops(async () => {
    for (; !isOver; await sleep(PAUSE_MS)) {
      const number = next++;
      await queue.add('mail', mail(number)).then(() => console.log('add', number), (error) => {
        console.log('add', number, JSON.stringify(String(error)));
      });
    }
  });
  worker.concurrency = 100;
  console.log('left', await drain(queue));
}

function fail(error) {
  console.error(String(error));
  process.exit(1);
}

({ add, work, result, steady })[process.argv[2]]().then(() => process.stdout.write('', () => process.exit(0)), fail);
