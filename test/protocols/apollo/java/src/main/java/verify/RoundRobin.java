package verify;

import com.ctrip.framework.apollo.core.dto.ServiceDTO;
import com.ctrip.framework.apollo.spi.ConfigServiceLoadBalancerClient;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Polls the members in turn. By default, the client picks one at random and doubles its delay after each failure, so no
 * timeout covers every run of picks of a killed member.
 */
public class RoundRobin implements ConfigServiceLoadBalancerClient {
  private final AtomicInteger picks = new AtomicInteger();

  @Override
  public ServiceDTO chooseOneFrom(List<ServiceDTO> members) {
    return members.get(picks.getAndIncrement() % members.size());
  }

  /** The lowest order wins, and the default has 0. */
  @Override
  public int getOrder() {
    return -1;
  }
}
