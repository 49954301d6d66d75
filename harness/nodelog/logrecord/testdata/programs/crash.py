"""The argument selects how this program fails."""
import _thread, asyncio, ctypes, faulthandler, logging, multiprocessing, sys, threading, time

logging.basicConfig(level=logging.INFO)
logging.info("listening on port 7000")

def apply():
    return {}["term"]

def load():
    try:
        apply()
    except KeyError as e:
        raise RuntimeError("snapshot 12 has no term") from e

def tick():
    assert time.time() < 0

async def replicate():
    raise ValueError("next index 0 is too low")

async def serve():
    asyncio.create_task(replicate())
    await asyncio.sleep(0.1)

def handled():
    try:
        apply()
    except KeyError:
        logging.exception("request failed, which is not fatal")
    logging.warning("no panic: an exception in thread pools is retried")

{
    "main": apply,
    "thread": threading.Thread(target=apply).start,
    "thread-chained": threading.Thread(target=load, name="loader").start,
    "thread-assert": threading.Thread(target=tick).start,
    "task": lambda: asyncio.run(serve()),
    "process": multiprocessing.Process(target=apply).start,
    "segv": lambda: (faulthandler.enable(), ctypes.string_at(0)),
    "harmless": handled,
}[sys.argv[1]]()
