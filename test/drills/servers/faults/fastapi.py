import asyncio
import os


@app.get("/do/{action}")
async def do(action: str):
    if action == "crash":
        os._exit(1)
    await asyncio.sleep(12 if action == "slow" else 0)
    return PlainTextResponse("", 500 if action == "error" else 200)
