import os
import time

started = time.monotonic()


@app.before_request
def warm_up():
    if time.monotonic() < started + float(os.environ.get("WARM_UP", 0)):
        return "", 503


@app.get("/health")
def health():
    return ""


@app.get("/do/<action>")
def do(action):
    if action == "crash":
        os._exit(1)
    time.sleep(12 if action == "slow" else 0)
    return "", 500 if action == "error" else 200
