"""The driver of nacos-sdk-python. ../driver.ts describes its input and output."""
import asyncio
import json
import os
import sys

import v2.nacos as nacos


def emit(**message):
    print(">", json.dumps(message, default=lambda model: model.model_dump()), flush=True)


async def run(config, naming, op, name="", group="", content="", md5="", betaIps="", port=0, ports=(), persistent=False):
    document = nacos.ConfigParam(data_id=name, group=group, content=content, cas_md5=md5, beta_ips=betaIps)
    service = {"service_name": name, "group_name": group}
    address = {**service, "ip": "127.0.0.1", "ephemeral": not persistent}

    def instance(port):
        return nacos.RegisterInstanceParam(**address, port=port, weight=2.5, metadata={"app": os.environ["APP"]})

    async def on_document(_tenant, _group, _data_id, content):
        emit(document=name, content=content or "")

    async def on_service(hosts):
        emit(service=name, hosts=hosts)

    match op:
        case "get":
            return await config.get_config(document) or ""
        case "publish":
            return await config.publish_config(document)
        case "remove":
            return await config.remove_config(document)
        case "listen":
            await config.add_listener(name, group, on_document)
        case "register":
            return await naming.register_instance(instance(port))
        case "batch":
            batch = nacos.BatchRegisterInstanceParam(**service, instances=[instance(port) for port in ports])
            return await naming.batch_register_instances(batch)
        case "deregister":
            return await naming.deregister_instance(nacos.DeregisterInstanceParam(**address, port=port))
        case "instances":
            return await naming.list_instances(nacos.ListInstanceParam(**service, subscribe=False, healthy_only=None))
        case "subscribe":
            await naming.subscribe(nacos.SubscribeServiceParam(**service, subscribe_callback=on_service))
        case "services":
            return (await naming.list_services(nacos.ListServiceParam(group_name=group, page_size=100))).services
        case "close":
            await config.shutdown()
            await naming.shutdown()
        case _:
            raise ValueError(f"unknown command {op}")
    return True


async def main():
    options = nacos.ClientConfig(
        server_addresses=os.environ["SERVERS"],
        username=os.environ.get("USERNAME"),
        password=os.environ.get("PASSWORD"),
        app_name=os.environ["APP"],
        app_conn_labels={"tier": os.environ["TIER"]},
    ).set_update_cache_when_empty(True)
    clients = None
    while line := await asyncio.to_thread(sys.stdin.readline):
        try:
            # Connect here, so that a failed login is reported like any other error.
            clients = clients or (
                await nacos.NacosConfigService.create_config_service(options),
                await nacos.NacosNamingService.create_naming_service(options),
            )
            emit(result=await run(*clients, **json.loads(line)))
        except Exception as error:
            emit(error=repr(error))


asyncio.run(main())
